//! A backup job with env_logger and anyhow.

use anyhow::{Context, Result};
use log::{debug, error, info, log, Level, LevelFilter, Log, Metadata, Record};
use notes::{esay, say, sleep, Writer};
use std::{collections::BTreeMap, env, fs};

struct NotedLogger;

impl Log for NotedLogger {
    fn enabled(&self, _: &Metadata) -> bool {
        true
    }

    fn log(&self, record: &Record) {
        let writer = Writer { stream: "stderr", level: record.level().as_str() };
        let target = env_logger::Target::Pipe(Box::new(writer));
        env_logger::Builder::new().filter_level(LevelFilter::Debug).target(target).build().log(record);
    }

    fn flush(&self) {}
}

fn read_snapshot(name: &str) -> Result<Vec<u8>> {
    fs::read(name).with_context(|| format!("cannot read {name}")).context("cannot load the last snapshot")
}

fn main() -> Result<()> {
    log::set_logger(&NotedLogger).unwrap();
    log::set_max_level(LevelFilter::Debug);
    let volumes = vec!["mail", "photos", "wiki", "invoices"];
    say!("none", "backup 1.3.0");
    info!("found {} volumes", volumes.len());
    match notes::crash_follows().as_deref() {
        Some("context") => drop(read_snapshot("index")?),
        Some("unwrap") => drop(env::var("REPOSITORY").unwrap()),
        Some("index") => info!("the last volume is {}", volumes[volumes.len()]),
        Some("assertion") => assert_eq!(volumes.len(), 5, "a volume is not mounted"),
        _ => {}
    }
    debug!("retention: {:#?}", BTreeMap::from([("daily", 7), ("weekly", 4)]));
    for (volume, level) in volumes.iter().zip([Level::Debug, Level::Info, Level::Warn, Level::Error]) {
        if let Err(cause) = read_snapshot(volume) {
            log!(level, "copying all of {volume}: {cause:?}");
        }
        if level == Level::Info {
            sleep(500);
        }
        for part in 1..=10 {
            esay!("none", "    Copying {volume}/{part:03}.dat");
            if part == volume.len() {
                error!("{volume}/{part:03}.dat changed while it was read");
            } else if part % 2 == 0 {
                info!("uploaded {} MiB", part * 16);
                sleep(40);
            }
        }
        say!("none", "{volume:>12} done");
    }
    if let Err(cause) = read_snapshot("index") {
        esay!("error", "Error: {cause:?}");
    }
    esay!("warn", "warning: old snapshots were not pruned");
    info!("finished");
    Ok(())
}
