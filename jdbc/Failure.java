package leibrix.jdbc;

/** An error whose kind lets the loader choose a code and a hint. */
final class Failure extends Exception {
    private static final long serialVersionUID = 1;

    final String kind;

    Failure(String kind, String message) {
        super(message);
        this.kind = kind;
    }
}
