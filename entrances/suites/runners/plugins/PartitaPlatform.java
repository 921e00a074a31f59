import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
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

    private LauncherDiscoveryRequest requestFor(Class<?> type, Predicate<String> isSelected) {
        final PostDiscoveryFilter selection = test
            -> FilterResult.includedIf(
                methodOf(test.getSource())
                    .map(it -> isRequested(type, it.getMethodName()) && isSelected.test(nameOf(it)))
                    .orElse(true));
        final LauncherDiscoveryRequestBuilder request =
            LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectClass(type))
                .filters(selection);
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
        final TestPlan plan = launcher.discover(requestFor(type, it -> true));
        final List<String> names = new ArrayList<>();
        plan.getRoots().forEach(it -> names.addAll(testsBelow(plan, it)));
        return names;
    }

    @Override
    void run(List<Class<?>> types, Predicate<String> isSelected) {
        for (final Class<?> type : types)
            launcher.execute(requestFor(type, isSelected), new Listener(type));
    }

    private final class Listener implements TestExecutionListener {
        private final Class<?> type;
        private TestPlan plan;

        Listener(Class<?> type) {
            this.type = type;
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
                testOf(part).map(it -> testsBelow(plan, it).get(0)).orElse(type.getName());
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
