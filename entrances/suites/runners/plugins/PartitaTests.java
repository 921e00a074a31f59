import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Runs the tests that Maven's Surefire was about to run, for `partita test`; see plugin.hpp. Its
 * argument is a file with Surefire's settings. A test is named `Class.method`.
 */
abstract class PartitaTests {
    private static final PrintStream OUTPUT =
        new PrintStream(new FileOutputStream(FileDescriptor.out), true);

    final Properties settings = new Properties();
    private final Set<String> failed = Collections.synchronizedSet(new LinkedHashSet<>());

    /** Returns the names of the tests in the class, as far as the settings select them. */
    abstract List<String> testsIn(Class<?> type);

    /** Calls begin() and end() for each test of these classes that is selected. */
    abstract void run(List<Class<?>> types, Predicate<String> isSelected);

    /** Whether the settings let tests run at the same time. */
    boolean overlaps() {
        return false;
    }

    static String nameOf(String type, String method) {
        return (type + "." + method).replaceAll("\\p{Cntrl}", "?");
    }

    private static void print(String line) {
        final byte[] bytes = ("\npartita: " + line + "\n").getBytes(StandardCharsets.UTF_8);
        OUTPUT.write(bytes, 0, bytes.length);
    }

    void begin(String name) {
        print("begins " + name);
        print("the body begins");
    }

    void end(String name, boolean isSkipped) {
        print((failed.contains(name) ? "failed " : isSkipped ? "skipped " : "passed ") + name);
    }

    /** The name may also be that of a class or an engine, whose fixture has failed. */
    synchronized void fail(String name, Throwable cause) {
        failed.add(name);
        OUTPUT.println(failed.size() + ") " + name);
        cause.printStackTrace(OUTPUT);
    }

    List<String> setting(String key) {
        final String text = settings.getProperty(key, "").trim();
        return text.isEmpty() ? Collections.<String>emptyList()
                              : Arrays.asList(text.split("\\s*,\\s*"));
    }

    private static boolean matches(String glob, String text) {
        return text.matches(Pattern.quote(glob).replace("*", "\\E.*\\Q").replace("?", "\\E.\\Q"));
    }

    /** Surefire has applied `-Dtest=Class#one+two` to the classes, but not to their methods. */
    boolean isRequested(Class<?> type, String method) {
        boolean hasMethods = false;
        boolean isIncluded = false;
        for (final String each : setting("requestedTest")) {
            final String[] parts = each.replaceFirst("^!", "").split("#");
            final String file =
                parts[0].replaceAll(".*/|\\.(java|class|\\*)$", "").replaceAll(".*\\.", "");
            if (!file.isEmpty() && !matches(file, type.getSimpleName()))
                continue;
            final boolean isNamed = parts.length == 1
                || Arrays.stream(parts[1].split("\\+"))
                       .anyMatch(it -> matches(it, method) || method.startsWith(it + "["));
            if (each.startsWith("!") && isNamed)
                return false;
            hasMethods |= !each.startsWith("!");
            isIncluded |= !each.startsWith("!") && isNamed;
        }
        return isIncluded || !hasMethods;
    }

    private static String quoted(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    private void list(List<Class<?>> types, String file) throws IOException {
        final List<String> entries = new ArrayList<>();
        for (final Class<?> type : types) {
            for (final String name : testsIn(type)) {
                final String title = name.replaceFirst("\\.([^.\\[]*)(\\[.*)?$", "#$1");
                entries.add("{\"name\": " + quoted(name) + ", \"title\": " + quoted(title) + "}");
            }
        }
        final String line = "{\"overlaps\": " + (overlaps() ? 1 : 0) + ", \"tests\": ["
            + String.join(", ", entries) + "]}\n";
        Files.write(
            Paths.get(file), line.getBytes(StandardCharsets.UTF_8), StandardOpenOption.APPEND);
    }

    private void runSelection(List<Class<?>> types) throws IOException {
        final String text =
            new String(Files.readAllBytes(Paths.get("/run/partita/test")), StandardCharsets.UTF_8);
        final List<String> fields =
            Arrays.asList((text.startsWith("*\t") ? text : "*\t0\t0\t" + text).split("\t"));
        final Set<String> names = new LinkedHashSet<>(fields.subList(3, fields.size()));
        if (fields.get(1).equals("2"))
            Collections.reverse(types);
        types.removeIf(type
            -> !names.isEmpty() && names.stream().noneMatch(it -> it.startsWith(type.getName())));
        run(types, it -> names.isEmpty() || names.contains(it));
        int retries = fields.get(2).equals("1")
            ? Integer.parseInt(settings.getProperty("rerunFailingTestsCount", "0"))
            : 0;
        for (; retries > 0 && !failed.isEmpty(); --retries) {
            final Set<String> again = new LinkedHashSet<>(failed);
            types.forEach(it -> failed.removeAll(testsIn(it)));
            run(types, again::contains);
        }
    }

    /** Does not return, because tests may leave threads running. */
    void start(String settingsFile) throws IOException, ClassNotFoundException {
        try (InputStream input = new FileInputStream(settingsFile)) {
            settings.load(input);
        }
        final List<Class<?>> types = new ArrayList<>();
        for (final String key : settings.stringPropertyNames()) {
            final String value = settings.getProperty(key);
            if (key.startsWith("system."))
                System.setProperty(key.substring("system.".length()), value);
            if (key.startsWith("tc."))
                types.add(Class.forName(value, false, getClass().getClassLoader()));
        }
        types.sort((one, other) -> one.getName().compareTo(other.getName()));
        final String listFile = System.getenv("PARTITA_LIST");
        if (listFile != null) {
            list(types, listFile);
        } else {
            runSelection(types);
        }
        System.exit(failed.isEmpty() ? 0 : 1);
    }
}
