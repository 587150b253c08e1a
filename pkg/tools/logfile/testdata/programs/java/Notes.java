import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** Notes each event of a program for the recorder. */
final class Notes {
    static synchronized void note(String stream, String level, String extent, String text) {
        try (var file = new FileOutputStream(System.getenv("NOTES"), true)) {
            file.write(String.join("\t", stream, level, extent, text).concat("\0").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static void say(String text) {
        say(System.out, "none", text);
    }

    static synchronized void say(PrintStream stream, String level, String text) {
        note(stream == System.out ? "stdout" : "stderr", level, "whole", text.concat("\n"));
        stream.println(text);
    }

    /** Notes that the runtime writes the next event to stderr. */
    static void follows(String level) {
        note("stderr", level, "start", "");
    }

    /** Returns the name of the crash that the command line asks for. */
    static String crashFollows(String[] args) throws InterruptedException {
        if (args.length > 1) {
            Thread.sleep(1500);
        }
        follows("crash");
        return args[0];
    }
}
