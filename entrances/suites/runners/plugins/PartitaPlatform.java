import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.junit.platform.engine.ConfigurationParameters;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** PartitaTests for JUnit 5 and later. All invocations of a method are one test. */
public final class PartitaPlatform extends PartitaTests {
    private final Launcher launcher = LauncherFactory.create();

    public static void main(String[] words) throws IOException, ClassNotFoundException {
        new PartitaPlatform().start(words[0]);
    }

    private static Optional<MethodSource> methodOf(Optional<TestSource> source) {
        return source.filter(MethodSource.class ::isInstance).map(MethodSource.class ::cast);
    }

    private static String nameOf(MethodSource method) {
        return nameOf(method.getClassName(), method.getMethodName());
    }

    /** The listed class that has this one, or is it. */
    private static Class<?> outerOf(String name, List<Class<?>> types) {
        return types.stream()
            .filter(it -> name.equals(it.getName()) || name.startsWith(it.getName() + "$"))
            .findFirst()
            .orElse(types.get(0));
    }

    private Map<String, String> parameters() {
        final Properties own = new Properties();
        try {
            own.load(new StringReader(settings.getProperty("configurationParameters", "")));
        } catch (final IOException error) {
            throw new UncheckedIOException(error);
        }
        final Map<String, String> all = new TreeMap<>();
        for (final String key : settings.stringPropertyNames()) {
            if (key.startsWith("junit.vintage.execution."))
                all.put(key, settings.getProperty(key));
        }
        own.stringPropertyNames().forEach(it -> all.put(it, own.getProperty(it)));
        return all;
    }

    private LauncherDiscoveryRequest requestFor(
        List<Class<?>> types, Predicate<String> isSelected) {
        final Predicate<MethodSource> runs = it
            -> isRequested(outerOf(it.getClassName(), types), it.getMethodName())
            && isSelected.test(nameOf(it));
        final PostDiscoveryFilter selection = test
            -> FilterResult.includedIf(methodOf(test.getSource()).map(runs::test).orElse(true));
        final LauncherDiscoveryRequestBuilder request = LauncherDiscoveryRequestBuilder.request()
                                                            .configurationParameters(parameters())
                                                            .filters(selection);
        types.forEach(it -> request.selectors(DiscoverySelectors.selectClass(it)));
        if (!setting("includejunit5engines").isEmpty())
            request.filters(EngineFilter.includeEngines(setting("includejunit5engines")));
        if (!setting("excludejunit5engines").isEmpty())
            request.filters(EngineFilter.excludeEngines(setting("excludejunit5engines")));
        if (!setting("groups").isEmpty())
            request.filters(TagFilter.includeTags(setting("groups")));
        if (!setting("excludegroups").isEmpty())
            request.filters(TagFilter.excludeTags(setting("excludegroups")));
        return request.build();
    }

    private static List<String> testsBelow(TestPlan plan, TestIdentifier part) {
        final Optional<MethodSource> method = methodOf(part.getSource());
        if (method.isPresent())
            return Collections.singletonList(nameOf(method.get()));
        final List<String> names = new ArrayList<>();
        plan.getChildren(part).forEach(it -> names.addAll(testsBelow(plan, it)));
        return names;
    }

    @Override
    List<String> testsIn(Class<?> type) {
        final TestPlan plan =
            launcher.discover(requestFor(Collections.singletonList(type), it -> true));
        final List<String> names = new ArrayList<>();
        plan.getRoots().forEach(it -> names.addAll(testsBelow(plan, it)));
        return names;
    }

    /** JUnit also reads its parameters from a file and from the properties of the system. */
    @Override
    boolean overlaps() {
        final ConfigurationParameters all =
            requestFor(Collections.emptyList(), it -> true).getConfigurationParameters();
        return all.getBoolean("junit.jupiter.execution.parallel.enabled").orElse(false)
            || all.getBoolean("junit.vintage.execution.parallel.enabled").orElse(false);
    }

    /** All classes have one launch, at whose end JUnit closes what they share. */
    @Override
    void run(List<Class<?>> types, Predicate<String> isSelected) {
        launcher.execute(requestFor(types, isSelected), new Listener());
    }

    private final class Listener implements TestExecutionListener {
        private TestPlan plan;

        /** Of the outermost class above this part, or else of its engine. */
        private String classOf(TestIdentifier part) {
            final Optional<TestIdentifier> parent = plan.getParent(part);
            if (parent.flatMap(plan::getParent).isPresent())
                return classOf(parent.get());
            return part.getSource()
                .filter(ClassSource.class ::isInstance)
                .map(it -> ((ClassSource) it).getClassName())
                .orElse(part.getDisplayName());
        }

        /** The outermost part above this one, or itself, that is a method. */
        private Optional<TestIdentifier> testOf(TestIdentifier part) {
            final Optional<TestIdentifier> outer = plan.getParent(part).flatMap(this::testOf);
            return outer.isPresent() ? outer : methodOf(part.getSource()).map(it -> part);
        }

        private boolean isTest(TestIdentifier part) {
            return testOf(part).filter(part::equals).isPresent();
        }

        @Override
        public void testPlanExecutionStarted(TestPlan whole) {
            plan = whole;
        }

        @Override
        public void executionStarted(TestIdentifier part) {
            if (isTest(part))
                begin(testsBelow(plan, part).get(0));
        }

        @Override
        public void executionSkipped(TestIdentifier part, String reason) {
            if (isTest(part) || !testOf(part).isPresent())
                testsBelow(plan, part).forEach(it -> end(it, true));
        }

        @Override
        public void executionFinished(TestIdentifier part, TestExecutionResult result) {
            final String name =
                testOf(part).map(it -> testsBelow(plan, it).get(0)).orElse(classOf(part));
            if (result.getStatus() == TestExecutionResult.Status.FAILED) {
                fail(name, result.getThrowable().orElseGet(AssertionError::new));
            }
            if (result.getStatus() == TestExecutionResult.Status.ABORTED) {
                executionSkipped(part, "");
            } else if (isTest(part)) {
                end(name, false);
            }
        }
    }
}
