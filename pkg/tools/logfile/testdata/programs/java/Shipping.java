import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.Logger;
import org.apache.logging.log4j.core.appender.AbstractAppender;

/** A worker that prints shipping labels, with Log4j 2. */
public class Shipping {
    static final Logger log = (Logger) LogManager.getLogger("com.example.Shipping");

    enum Carrier { POST, COURIER }

    static class NoteAppender extends AbstractAppender {
        NoteAppender() {
            super("notes", null, log.getAppenders().get("console").getLayout(), false, null);
            start();
        }

        @Override
        public void append(LogEvent event) {
            Notes.note("stdout", event.getLevel().name().toLowerCase(), "whole", toSerializable(event).toString());
        }
    }

    static void ship(int parcel) {
        var link = URI.create(parcel % 9 == 0 ? "/track/no number" : "/track/" + parcel);
        log.info("Parcel {} is ready", parcel);
        Notes.say("    -> " + link);
    }

    static Carrier defaultCarrier() {
        return Carrier.valueOf("post");
    }

    static int distance(int depot) {
        return depot == 0 ? 0 : 1 + distance(depot - 2);
    }

    static void crash(String kind) throws Exception {
        var parcels = new ArrayList<>(List.of(1, 2, 3));
        switch (kind) {
            case "modification" -> parcels.forEach(parcel -> parcels.remove(parcel));
            case "reflection" -> Shipping.class.getDeclaredMethod("defaultCarrier").invoke(null);
            case "executor" -> {
                var pool = Executors.newFixedThreadPool(2);
                pool.execute(() -> parcels.stream().map(parcel -> parcel * 9).forEach(Shipping::ship));
                pool.shutdown();
            }
            case "cast" -> ship((Integer) Map.<String, Object>of("parcel", "7").get("parcel"));
            case "stack" -> distance(-1);
        }
    }

    public static void main(String[] args) throws Exception {
        ((Logger) LogManager.getRootLogger()).addAppender(new NoteAppender());
        Notes.say("*** Shipping 2.0 ***");
        log.info("Carriers: {}", List.of(Carrier.values()));
        if (args.length > 0) {
            crash(Notes.crashFollows(args));
            return;
        }
        log.debug("Label template:\n<label>\n  <size>A6</size>\n</label>");
        var levels = List.of(Level.DEBUG, Level.INFO, Level.WARN, Level.ERROR).iterator();
        for (int parcel = 1; parcel <= 42; parcel++) {
            try {
                ship(parcel);
            } catch (IllegalArgumentException e) {
                log.log(levels.next(), "Parcel {} has no tracking link", parcel, e);
            }
            if (parcel % 14 == 0) {
                Notes.say(System.out, "error", "Error: the printer is out of paper");
            }
            Thread.sleep(parcel % 12 == 0 ? 600 : 0);
        }
        log.warn("4 parcels are left");
    }
}
