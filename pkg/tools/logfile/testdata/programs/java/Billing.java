import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;

/** A billing job with java.util.logging in its default format, prints and printStackTrace. */
public class Billing {
    static final Logger log = Logger.getLogger("billing");
    static final Map<Level, String> LEVELS =
            Map.of(Level.FINE, "debug", Level.INFO, "info", Level.WARNING, "warn", Level.SEVERE, "error");

    static class NotedFormatter extends SimpleFormatter {
        @Override
        public String format(LogRecord record) {
            String text = super.format(record);
            Notes.note("stderr", LEVELS.get(record.getLevel()), "whole", text);
            return text;
        }
    }

    static class Settings {
        static final int BATCH_SIZE = Integer.parseInt(System.getenv("BATCH_SIZE"));
    }

    static class Ledger implements AutoCloseable {
        @Override
        public void close() throws IOException {
            throw new IOException("the ledger has an open transaction");
        }
    }

    static void loadRates(String currency) {
        try {
            Files.readString(Path.of("rates", currency + ".csv"));
        } catch (IOException e) {
            throw new IllegalStateException("No exchange rates for " + currency, e);
        }
    }

    static void bill(int customer) {
        try {
            var share = new BigDecimal(100).divide(new BigDecimal(customer % 11 == 0 ? 3 : 4));
            Notes.say("  invoice " + customer + ": " + share + " EUR");
        } catch (ArithmeticException e) {
            Notes.follows("error");
            e.printStackTrace();
            Notes.say(System.err, "none", "Skipping customer " + customer);
        }
        if (customer % 13 == 0) {
            log.severe("Customer " + customer + " has no address");
        } else if (customer % 2 == 0) {
            log.info("Sent a reminder to customer " + customer);
        }
    }

    static void crash(String kind) throws Exception {
        switch (kind) {
            case "null" -> new HashMap<String, String>().get("currency").trim();
            case "initializer" -> bill(Settings.BATCH_SIZE);
            case "suppressed" -> {
                try (var ledger = new Ledger()) {
                    loadRates("USD");
                }
            }
            case "thread" -> {
                var worker = new Thread(() -> LocalDate.parse("2027-02-30"), "scheduler-1");
                worker.start();
                worker.join();
                log.info("The scheduler has stopped");
            }
            case "memory" -> new StringBuilder().ensureCapacity(1 << 30);
        }
    }

    public static void main(String[] args) throws Exception {
        var console = Logger.getLogger("").getHandlers()[0];
        console.setFormatter(new NotedFormatter());
        console.setLevel(Level.FINE);
        log.setLevel(Level.FINE);
        Notes.say(Instant.now() + " Billing 5.2 started");
        log.info("Opening the ledger");
        if (args.length > 0) {
            crash(Notes.crashFollows(args));
            return;
        }
        for (Level level : List.of(Level.FINE, Level.INFO, Level.WARNING, Level.SEVERE)) {
            try {
                loadRates("CHF");
            } catch (IllegalStateException e) {
                log.log(level, "Cannot refresh the rates", e);
            }
            Thread.sleep(level == Level.WARNING ? 1000 : 0);
            log.info("Using yesterday's rates");
        }
        for (int customer = 1; customer <= 44; customer++) {
            bill(customer);
            Thread.sleep(customer > 30 ? 90 : 0);
        }
        Notes.say(System.out, "error", "ERROR: 4 invoices were not written");
        log.info("Totals:\n\tinvoices: 40\n\tamount: 1000 EUR");
    }
}
