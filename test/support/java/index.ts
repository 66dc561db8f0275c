export { archiveClasses, archivedClasses } from './class-archive.js';
export { compileJar, type Sources } from './compile-jar.js';
export { installJdk } from './jdk.js';
export { installMavenJars, type MavenJars } from './maven-jars.js';
