//! Replaces the named partitions of a table with the files of a local directory:
//! `backfill ./out s3://lake/events day=1 day=2`

use std::{env, error::Error, fs, path::PathBuf};

use commitbridge::{FileOptions, Job, JobOptions};
use tokio::io::AsyncWriteExt;

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let [source, destination, partitions @ ..] = &arguments[..] else {
        return Err("usage: backfill DIRECTORY DESTINATION PARTITION...".into());
    };
    let job = Job::builder(destination, JobOptions::default()).replace_partitions(partitions).begin().await?;
    let mut paths = vec![PathBuf::from(source)];
    while let Some(path) = paths.pop() {
        if path.is_dir() {
            for entry in fs::read_dir(path)? {
                paths.push(entry?.path());
            }
            continue;
        }
        let mut file = job.create(&path.strip_prefix(source)?.to_string_lossy(), FileOptions::default()).await?;
        file.write_all(&fs::read(path)?).await?;
        file.shutdown().await?;
    }
    job.commit().await?;
    Ok(())
}
