import java.io.File;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.security.ProtectionDomain;

/**
 * An agent for each JVM of Maven's build. A pom can override the options by which Partita keeps the
 * tests from running. This ends a JVM that is about to run them, and leaves a mark.
 */
public final class PartitaGuard implements ClassFileTransformer {
    public static void premain(String options, Instrumentation instrumentation) {
        instrumentation.addTransformer(new PartitaGuard());
    }

    @Override
    public byte[] transform(
        ClassLoader loader, String name, Class<?> earlier, ProtectionDomain domain, byte[] code) {
        if (name != null && name.endsWith("Provider")
            && (name.startsWith("org/apache/maven/surefire/junit")
                || name.startsWith("org/apache/maven/surefire/testng"))) {
            new File(System.getenv("PARTITA_KEPT") + "/../halted").mkdir();
            Runtime.getRuntime().halt(0);
        }
        return null;
    }
}
