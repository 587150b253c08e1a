//! A search indexer with simplelog.

use log::{error, info, log, warn, Level, LevelFilter, Log, Metadata, Record};
use notes::{esay, sleep, Writer};
use simplelog::{Config, WriteLogger};
use std::{backtrace::Backtrace, cell::RefCell, fs, io::BufWriter, sync::Mutex, thread};

struct NotedLogger;

impl Log for NotedLogger {
    fn enabled(&self, _: &Metadata) -> bool {
        true
    }

    fn log(&self, record: &Record) {
        // The buffer holds a whole event, and is flushed when the logger is dropped.
        let writer = BufWriter::with_capacity(1 << 16, Writer { stream: "stderr", level: record.level().as_str() });
        WriteLogger::new(LevelFilter::Debug, Config::default(), writer).log(record);
    }

    fn flush(&self) {}
}

fn crash(kind: &str, fields: Vec<&str>) {
    match kind {
        "overflow" => info!("{} optional fields", fields.len() - 3),
        "borrow" => {
            let fields = RefCell::new(fields);
            fields.borrow().iter().for_each(|field| fields.borrow_mut().push(field));
        }
        "boundary" => info!("prefix {}", &fields[1][..2]),
        "poison" => {
            let fields = Mutex::new(fields);
            thread::scope(|scope| {
                let merger = thread::Builder::new().name("merger".into());
                let _ = merger.spawn_scoped(scope, || fields.lock().unwrap().remove(5)).unwrap().join();
            });
            notes::note_further_panics();
            warn!("the merger has stopped");
            fields.lock().unwrap().clear();
        }
        _ => panic!("the schema has no key: {fields:#?}"),
    }
}

fn main() {
    log::set_logger(&NotedLogger).unwrap();
    log::set_max_level(LevelFilter::Debug);
    info!("opening the index");
    if let Some(kind) = notes::crash_follows() {
        crash(&kind, vec!["title", "résumé"]);
    }
    for (shard, level) in [Level::Debug, Level::Info, Level::Warn, Level::Error].into_iter().enumerate() {
        if let Err(cause) = fs::read(format!("shard-{shard}.idx")) {
            log!(level, "rebuilding shard {shard}: {cause:#?}");
        }
        for batch in 1..=8 {
            info!("indexed {} documents", batch * 500);
        }
        info!("most frequent terms:");
        for (rank, term) in ["order", "invoice", "delivery"].iter().enumerate() {
            esay!("none", "  {}. {term}", rank + 1);
        }
        esay!("none", "[{}/4] shards done", shard + 1);
        sleep(250);
    }
    if let Err(cause) = fs::rename("index.new", "index") {
        error!("commit failed: {cause}\n{}", Backtrace::force_capture());
        sleep(700);
    }
    esay!("error", "error: the old index stays in use");
}
