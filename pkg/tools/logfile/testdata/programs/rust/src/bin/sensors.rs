//! A collector of sensor readings with tracing, which writes to stdout, by default in colour.

use anyhow::Context;
use notes::{say, sleep, Writer};
use std::{env, error::Error, fs, hint::black_box, net::SocketAddr, thread};
use tracing::{debug, error, info, info_span, warn, Level, Metadata};
use tracing_subscriber::fmt::MakeWriter;

struct NotedStdout;

impl MakeWriter<'_> for NotedStdout {
    type Writer = Writer;

    fn make_writer(&self) -> Writer {
        Writer { stream: "stdout", level: "none" }
    }

    fn make_writer_for(&self, event: &Metadata) -> Writer {
        Writer { stream: "stdout", level: event.level().as_str() }
    }
}

fn read(sensor: u32) -> anyhow::Result<f64> {
    let text = if sensor % 7 == 0 { "--" } else { "21.5" };
    text.parse().with_context(|| format!("bad reading from sensor {sensor}"))
}

fn hops(node: u32) -> u32 {
    if node == 0 { 0 } else { 1 + hops(black_box(node)) }
}

fn main() -> Result<(), Box<dyn Error>> {
    let colour = env::var("NO_COLOR").is_err();
    tracing_subscriber::fmt().with_max_level(Level::DEBUG).with_ansi(colour).with_writer(NotedStdout).init();
    info!(version = "0.4.0", "collector started");
    match notes::crash_follows().as_deref() {
        Some("thread") => {
            let outcome = thread::spawn(|| read(7).unwrap()).join();
            notes::note_further_panics();
            outcome.unwrap();
        }
        Some("expect") => info!("{}", ":8080".parse::<SocketAddr>().expect("invalid listen address")),
        Some("stack") => info!("{} hops", hops(3)),
        Some("result") => drop(fs::read("sensors.toml")?),
        _ => {}
    }
    for sensor in 1..=30 {
        let _span = info_span!("poll", sensor).entered();
        match (read(sensor), sensor / 7) {
            (Ok(celsius), _) => info!(celsius, "stored"),
            (Err(cause), 1) => debug!("warming up: {cause:#}"),
            (Err(cause), 2) => info!(error = %cause, "keeping the last value"),
            (Err(cause), 3) => warn!("will retry: {cause:?}"),
            (Err(cause), _) => error!(error = ?cause, "giving up"),
        }
        if sensor % 4 == 0 {
            say!("none", "{{\"metric\":\"polled\",\"value\":{sensor}}}");
            say!("none", "  {} sensors left", 30 - sensor);
            sleep(150);
        }
    }
    Ok(())
}
