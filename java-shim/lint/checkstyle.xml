<?xml version="1.0"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN"
    "https://checkstyle.org/dtds/configuration_1_3.dtd">

<!-- The rules for every Java file that exempt.txt does not list. `npm run check` applies them. -->
<module name="Checker">
  <property name="charset" value="UTF-8"/>
  <property name="localeLanguage" value="en"/>

  <module name="FileTabCharacter"/>
  <module name="NewlineAtEndOfFile"/>
  <module name="LineLength">
    <property name="max" value="100"/>
    <property name="ignorePattern" value="^(package|import) |https?://"/>
  </module>
  <module name="SuppressWarningsFilter"/>

  <module name="TreeWalker">
    <module name="SuppressWarningsHolder"/>

    <!-- Likely bugs -->
    <module name="CovariantEquals"/>
    <module name="EmptyCatchBlock">
      <!-- A block with a comment that gives the reason is not empty. -->
      <property name="commentFormat" value=".*\S.*"/>
    </module>
    <module name="EmptyStatement"/>
    <module name="EqualsHashCode"/>
    <module name="FallThrough"/>
    <module name="IllegalImport">
      <!-- Their contents change between versions of the JDK, Hadoop and Spark. -->
      <property name="illegalPkgs"
                value="sun, jdk.internal, org.apache.hadoop.shaded, org.apache.hadoop.thirdparty, org.sparkproject"/>
    </module>
    <module name="MissingSwitchDefault"/>
    <module name="NoFinalizer"/>
    <module name="RegexpSinglelineJava">
      <property name="id" value="DefaultLocaleOrCharset"/>
      <property name="format" value="\.(toLowerCase|toUpperCase)\(\)|&quot;\.getBytes\(\)"/>
      <property name="ignoreComments" value="true"/>
      <property name="message" value="The result depends on the machine. Pass Locale.ROOT or a charset."/>
    </module>
    <module name="SimplifyBooleanExpression"/>
    <module name="StringLiteralEquality"/>
    <module name="UnusedLocalVariable"/>

    <!-- Imports -->
    <module name="AvoidStarImport"/>
    <module name="RedundantImport"/>
    <module name="UnusedImports"/>

    <!-- Layout -->
    <module name="Indentation">
      <property name="basicOffset" value="2"/>
      <property name="caseIndent" value="2"/>
      <property name="arrayInitIndent" value="2"/>
      <property name="lineWrappingIndentation" value="4"/>
    </module>
    <module name="ModifierOrder"/>
    <module name="NeedBraces"/>
    <module name="OneStatementPerLine"/>
    <module name="OuterTypeFilename"/>
  </module>
</module>
