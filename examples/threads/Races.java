/**
 * Three usual mistakes with threads. "Races NAME" makes the mistake, and "Races NAME fixed" does
 * not. Both exit with 0 if the result is right.
 */
public final class Races {
    private static boolean isFixed;
    private static final Object LEFT = new Object();
    private static final Object RIGHT = new Object();
    private static int stock = 1;
    private static boolean isReady;

    private static void runTogether(Runnable one, Runnable other) throws InterruptedException {
        Thread first = new Thread(one);
        Thread second = new Thread(other);
        first.start();
        second.start();
        first.join();
        second.join();
    }

    /** The check and the update each hold the lock, but another thread can come between them. */
    private static void sell() {
        synchronized (LEFT) {
            if (stock == 0) return;
            if (isFixed) stock--;
        }
        synchronized (LEFT) {
            if (!isFixed) stock--;
        }
    }

    /** Two transfers take the same locks in opposite orders. */
    private static void transfer(boolean isReversed) {
        synchronized (isReversed ? RIGHT : LEFT) {
            synchronized (isReversed ? LEFT : RIGHT) {
                stock = 0;
            }
        }
    }

    /** The signal can come between the check and the wait. */
    private static void consume() {
        boolean mustWait;
        synchronized (LEFT) {
            mustWait = !isReady;
        }
        synchronized (LEFT) {
            try {
                while (isFixed && !isReady) LEFT.wait();
                if (!isFixed && mustWait) LEFT.wait();
            } catch (InterruptedException error) {
                throw new IllegalStateException(error);
            }
            stock = 0;
        }
    }

    private static void produce() {
        synchronized (LEFT) {
            isReady = true;
            LEFT.notify();
        }
    }

    public static void main(String[] arguments) throws InterruptedException {
        isFixed = arguments.length > 1;
        switch (arguments.length == 0 ? "" : arguments[0]) {
            case "gap" -> runTogether(Races::sell, Races::sell);
            case "inversion" -> runTogether(() -> transfer(false), () -> transfer(!isFixed));
            case "wake-up" -> runTogether(Races::consume, Races::produce);
            default -> throw new IllegalArgumentException("expected gap, inversion or wake-up");
        }
        if (stock != 0) throw new AssertionError("wrong result");
    }
}
