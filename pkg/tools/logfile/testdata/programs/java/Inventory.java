import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import javax.servlet.http.HttpServletRequest;
import javax.servlet.http.HttpServletResponse;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.AbstractHandler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An inventory service with Jetty and logback, which writes to stdout. */
public class Inventory extends AbstractHandler {
    static final Logger log = LoggerFactory.getLogger("com.example.Inventory");
    static final List<Integer> STOCK = List.of(4, 0, 12, 7, 1, 30, 0, 9, 2, 5, 8, 3, 6, 11);

    public static class NotedEncoder extends PatternLayoutEncoder {
        @Override
        public byte[] encode(ILoggingEvent event) {
            byte[] text = super.encode(event);
            String level = event.getLevel().toString().toLowerCase();
            Notes.note("stdout", level, "whole", new String(text, StandardCharsets.UTF_8));
            return text;
        }
    }

    static void reserve(int item) {
        Notes.say("SQL: update stock set count=count-1 where item=?");
        if (STOCK.get(item) == 0) {
            var cause = new SQLException("ERROR: count must not be negative\n  Detail: item " + item);
            throw new IllegalStateException("could not execute the statement", cause);
        }
    }

    @Override
    public void handle(String path, Request base, HttpServletRequest request, HttpServletResponse response) {
        base.setHandled(true);
        log.info("{} {}", request.getMethod(), base.getOriginalURI());
        if (!path.equals("/reserve")) {
            return;
        }
        try {
            reserve(Integer.parseInt(request.getParameter("item")));
        } catch (NumberFormatException e) {
            log.info("Bad request", e);
            response.setStatus(400);
        } catch (IllegalStateException e) {
            log.error("Reservation failed", e);
            response.setStatus(409);
        }
        log.debug("Completed with status {}", response.getStatus());
    }

    static void crash(String kind) throws Exception {
        switch (kind) {
            case "port" -> {
                var other = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
                var server = new Server((InetSocketAddress) other.getLocalSocketAddress());
                try {
                    server.start();
                } finally {
                    server.stop();
                }
            }
            case "driver" -> Class.forName("org.postgresql.Driver");
            case "future" -> CompletableFuture.runAsync(() -> reserve(1)).get();
            case "pattern" -> Pattern.compile("/items/[0-9+");
        }
    }

    public static void main(String[] args) throws Exception {
        for (String line : List.of("", "  +---------------+", "  | Inventory 3.1 |", "  +---------------+", "")) {
            Notes.say(line);
        }
        log.info("Starting with the profile {}", "production");
        if (args.length > 0) {
            crash(Notes.crashFollows(args));
        }
        try {
            Class.forName("com.example.NativeCodec");
        } catch (ClassNotFoundException e) {
            log.debug("The native codec is not available", e);
        }
        log.info("Pool settings:\n\tsize = 10\n\ttimeout.ms = 30000\n");
        var server = new Server(new InetSocketAddress("127.0.0.1", 0));
        server.setHandler(new Inventory());
        server.start();
        for (int item = 0; item <= STOCK.size(); item++) {
            for (String path : List.of("/health", "/items", "/reserve?item=" + (item == 9 ? "nine" : item))) {
                ((HttpURLConnection) server.getURI().resolve(path).toURL().openConnection()).getResponseCode();
            }
            Thread.sleep(item % 3 * 150);
        }
        server.stop();
    }
}
