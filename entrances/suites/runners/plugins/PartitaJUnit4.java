import java.io.IOException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.junit.Test;
import org.junit.experimental.categories.Categories;
import org.junit.runner.Description;
import org.junit.runner.JUnitCore;
import org.junit.runner.Request;
import org.junit.runner.RunWith;
import org.junit.runner.manipulation.Filter;
import org.junit.runner.notification.Failure;
import org.junit.runner.notification.RunListener;

/** PartitaTests for JUnit 4. */
public final class PartitaJUnit4 extends PartitaTests {
    public static void main(String[] words) throws IOException, ClassNotFoundException {
        new PartitaJUnit4().start(words[0]);
    }

    private static String nameOf(Description test) {
        return test.getMethodName() == null ? test.getClassName()
                                            : nameOf(test.getClassName(), test.getMethodName());
    }

    /** Surefire passes all classes whose names look like those of tests. */
    private static boolean hasTests(Class<?> type) {
        return !Modifier.isAbstract(type.getModifiers())
            && (type.isAnnotationPresent(RunWith.class)
                || junit.framework.Test.class.isAssignableFrom(type)
                || Arrays.stream(type.getMethods())
                       .anyMatch(it -> it.isAnnotationPresent(Test.class)));
    }

    private boolean isInAny(String key, Description test) {
        for (final String each : setting(key)) {
            try {
                final Class<?> category = Class.forName(each.replaceFirst("\\.class$", ""));
                if (Categories.CategoryFilter.include(category).shouldRun(test))
                    return true;
            } catch (final ClassNotFoundException error) {
                throw new IllegalArgumentException(
                    key + ": expected the classes of categories", error);
            }
        }
        return false;
    }

    private void addTests(Class<?> type, Description part, List<String> names) {
        part.getChildren().forEach(it -> addTests(type, it, names));
        if (part.isTest()
            && (part.getMethodName() == null || isRequested(type, part.getMethodName()))
            && (setting("groups").isEmpty() || isInAny("groups", part))
            && !isInAny("excludegroups", part)) {
            names.add(nameOf(part));
        }
    }

    @Override
    List<String> testsIn(Class<?> type) {
        final List<String> names = new ArrayList<>();
        if (hasTests(type))
            addTests(type, Request.aClass(type).getRunner().getDescription(), names);
        return names;
    }

    @Override
    void run(List<Class<?>> types, Predicate<String> isSelected) {
        final JUnitCore core = new JUnitCore();
        core.addListener(new Listener());
        for (final String each : setting("listener")) {
            try {
                core.addListener((RunListener) Class.forName(each).getConstructor().newInstance());
            } catch (final ReflectiveOperationException error) {
                throw new IllegalArgumentException("listener: expected classes", error);
            }
        }
        for (final Class<?> type : types) {
            final List<String> names = testsIn(type);
            names.removeIf(isSelected.negate());
            if (!names.isEmpty())
                core.run(Request.aClass(type).filterWith(new Selection(names)));
        }
    }

    private static final class Selection extends Filter {
        private final List<String> names;

        Selection(List<String> names) {
            this.names = names;
        }

        @Override
        public boolean shouldRun(Description part) {
            return part.isTest() ? names.contains(nameOf(part))
                                 : part.getChildren().stream().anyMatch(this::shouldRun);
        }

        @Override
        public String describe() {
            return String.join(", ", names);
        }
    }

    private final class Listener extends RunListener {
        private boolean isSkipped;

        @Override
        public void testStarted(Description test) {
            isSkipped = false;
            begin(nameOf(test));
        }

        @Override
        public void testFailure(Failure failure) {
            fail(nameOf(failure.getDescription()), failure.getException());
        }

        @Override
        public void testAssumptionFailure(Failure failure) {
            isSkipped = true;
            failure.getDescription().getChildren().forEach(this::testIgnored);
        }

        @Override
        public void testIgnored(Description test) {
            if (test.isTest())
                end(nameOf(test), true);
            test.getChildren().forEach(this::testIgnored);
        }

        @Override
        public void testFinished(Description test) {
            end(nameOf(test), isSkipped);
        }
    }
}
