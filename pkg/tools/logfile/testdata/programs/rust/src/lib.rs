//! Notes each event of a program for the recorder.

use std::fs::File;
use std::io::{self, Write};
use std::{env, panic, thread, time::Duration};

pub fn note(stream: &str, level: &str, extent: &str, text: &str) {
    let mut file = File::options().append(true).open(env::var("NOTES").unwrap()).unwrap();
    let record = format!("{stream}\t{}\t{extent}\t{text}\0", level.to_lowercase());
    file.write_all(record.as_bytes()).unwrap();
}

/// Prints one event to stdout.
#[macro_export]
macro_rules! say {
    ($level:expr, $($arg:tt)*) => {{
        $crate::note("stdout", $level, "whole", &(format!($($arg)*) + "\n"));
        println!($($arg)*);
    }};
}

/// Prints one event to stderr.
#[macro_export]
macro_rules! esay {
    ($level:expr, $($arg:tt)*) => {{
        $crate::note("stderr", $level, "whole", &(format!($($arg)*) + "\n"));
        eprintln!($($arg)*);
    }};
}

/// Notes each write to its stream as one event.
pub struct Writer {
    pub stream: &'static str,
    pub level: &'static str,
}

impl Write for Writer {
    fn write(&mut self, text: &[u8]) -> io::Result<usize> {
        note(self.stream, self.level, "whole", &String::from_utf8_lossy(text));
        match self.stream {
            "stdout" => io::stdout().write_all(text)?,
            _ => io::stderr().write_all(text)?,
        }
        Ok(text.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

pub fn sleep(millis: u64) {
    thread::sleep(Duration::from_millis(millis));
}

/// Returns the name of the crash that the command line asks for.
pub fn crash_follows() -> Option<String> {
    let kind = env::args().nth(1)?;
    if env::args().len() > 2 {
        sleep(2000);
    }
    note("stderr", "crash", "start", "");
    Some(kind)
}

/// Notes each panic from now on as a crash of its own.
pub fn note_further_panics() {
    let report = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        note("stderr", "crash", "start", "\nthread '");
        report(info);
    }));
}
