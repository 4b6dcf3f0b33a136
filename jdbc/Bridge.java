// Runs a JDBC driver for a loader (Sources/Datasets/DatasetEngine/JDBC), which writes all SQL and chooses all types.
//
//   request                                            answer
//   connect, directory, URL, [name, value]...          product, quote, schema, upper
//   tables, pattern                                    tables: schema, name and kind of each
//   keys, schema, table                                keys: name, position and column for each column of each key;
//                                                      of a foreign key also schema, table and referenced
//   describe, query                                    columns: name, code, type, precision, scale and signed of each
//   read, query, count, fetch size, rounds, reader...  file, bytes and longest for each file of rows; at last count
//   next                                               sent when a file has been read
//
// Any answer may instead be a failure (driver, source, memory, value or rounding) with a message.
package leibrix.jdbc;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.Driver;
import java.sql.JDBCType;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Properties;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;

public final class Bridge {
    private static final int TABLES_MAX = 200_000;
    private static final int KEY_COLUMNS_MAX = 1_000;
    private static final int BROKEN_DRIVERS_MAX = 20;
    private static final int CAUSES_MAX = 4;
    private static final long CLOSE_MS = 2_000;

    private final Link link = new Link();
    private final RowFiles files = new RowFiles(link);
    private volatile Connection connection;
    private volatile Statement running;

    public static void main(String[] arguments) throws IOException, InterruptedException {
        Bridge bridge = new Bridge();
        // Requests run on a thread of their own, so that the link's end is noticed while a driver blocks.
        new Thread(bridge::serve).start();
        try {
            bridge.link.receiveUntilEnd();
            Thread closing = new Thread(bridge::close);
            closing.start();
            closing.join(CLOSE_MS);
            bridge.files.delete();
        } finally {
            Runtime.getRuntime().halt(0);
        }
    }

    private void serve() {
        try {
            while (true) {
                List<String> request = link.next();
                try {
                    link.send(answer(request));
                } catch (Exception | Error error) {
                    link.send(failure(error));
                }
            }
        } catch (Exception | Error error) {
            Runtime.getRuntime().halt(1);
        }
    }

    private void close() {
        Statement statement = running;
        if (statement != null) attempt(statement::cancel);
        if (connection == null) return;
        attempt(connection::rollback);
        attempt(connection::close);
    }

    private String answer(List<String> request) throws Exception {
        switch (request.get(0)) {
            case "connect": return connect(request.get(1), request.get(2), request.subList(3, request.size()));
            case "tables": return tables(request.get(1));
            case "keys": return keys(request.get(1), request.get(2));
            case "describe": return describe(request.get(1), request.get(2), request.get(3));
            case "read":
                return read(request.get(1), request.get(2), Integer.parseInt(request.get(3)),
                    Boolean.parseBoolean(request.get(4)), request.subList(5, request.size()));
            default: throw new Failure("source", "the bridge is of another version than its loader");
        }
    }

    private static String failure(Throwable error) {
        String kind = error instanceof Failure ? ((Failure) error).kind : "source";
        StringBuilder message = new StringBuilder();
        Throwable cause = error;
        for (int depth = 0; cause != null && depth < CAUSES_MAX; cause = cause.getCause(), depth++) {
            if (cause instanceof OutOfMemoryError) kind = "memory";
            boolean isPlain = cause instanceof SQLException || cause instanceof Failure;
            String text = isPlain && cause.getMessage() != null ? cause.getMessage() : cause.toString();
            if (message.indexOf(text) < 0) message.append(depth == 0 ? "" : ": ").append(text);
        }
        return Json.object("failure", kind, "message", message.toString());
    }

    private String connect(String directory, String url, List<String> login) throws Exception {
        Properties properties = new Properties();
        for (int at = 0; at < login.size(); at += 2) properties.setProperty(login.get(at), login.get(at + 1));
        // Otherwise Connector/J reports a tinyint(1) as a BIT, and reads its 2 as true.
        if (url.startsWith("jdbc:mysql:") && !url.contains("tinyInt1isBit")) {
            properties.setProperty("tinyInt1isBit", "false");
        }
        connection = findDriver(directory, url).connect(url, properties);
        if (connection == null) throw new Failure("driver", "its driver refuses it");
        attempt(() -> connection.setReadOnly(true));
        // PostgreSQL's driver fetches a whole result at once outside a transaction.
        attempt(() -> connection.setAutoCommit(false));
        DatabaseMetaData source = connection.getMetaData();
        return Json.object("product", source.getDatabaseProductName(), "quote", source.getIdentifierQuoteString(),
            "schema", defaultSchema(), "upper", source.storesUpperCaseIdentifiers());
    }

    /** Where there are no schemas, as in MySQL, the catalog takes their place. */
    private String defaultSchema() throws SQLException {
        if (!connection.getMetaData().supportsSchemasInDataManipulation()) return connection.getCatalog();
        try {
            return connection.getSchema();
        } catch (SQLException | AbstractMethodError olderThanJdbc41) {
            return null;
        }
    }

    private static Driver findDriver(String directory, String url) throws IOException, Failure {
        File[] jars = new File(directory).listFiles((parent, name) -> name.endsWith(".jar"));
        if (jars == null) throw new Failure("driver", "the directory cannot be read");
        Arrays.sort(jars);
        URL[] places = new URL[jars.length];
        for (int at = 0; at < jars.length; at++) places[at] = jars[at].toURI().toURL();
        ClassLoader loader = new URLClassLoader(places, ClassLoader.getPlatformClassLoader());
        Thread.currentThread().setContextClassLoader(loader);

        List<String> others = new ArrayList<>();
        Iterator<Driver> drivers = ServiceLoader.load(Driver.class, loader).iterator();
        for (int broken = 0; broken < BROKEN_DRIVERS_MAX; ) {
            try {
                if (!drivers.hasNext()) break;
                Driver driver = drivers.next();
                if (driver.acceptsURL(url)) return driver;
                others.add(driver.getClass().getName());
            } catch (ServiceConfigurationError | LinkageError | SQLException error) {
                // One broken jar must not keep the others from working.
                others.add("one that fails (" + error.getMessage() + ")");
                broken++;
            }
        }
        throw new Failure("driver", "it has " + (others.isEmpty() ? "no drivers" : String.join(", ", others)));
    }

    private String tables(String pattern) throws SQLException, Failure {
        List<String> tables = new ArrayList<>();
        try (ResultSet rows = connection.getMetaData().getTables(connection.getCatalog(), null, pattern, null)) {
            while (rows.next()) {
                String catalog = rows.getString(1);
                String schema = rows.getString(2);
                tables.add(Json.object(
                    "schema", schema != null ? schema : catalog, "name", rows.getString(3), "kind", rows.getString(4)));
                if (tables.size() > TABLES_MAX) throw new Failure("source", "it lists over " + TABLES_MAX + " objects");
            }
        }
        return "{\"tables\":[" + String.join(",", tables) + "]}";
    }

    /** A driver that cannot tell, as some cannot of a view, reports none: the table is then loaded without keys. */
    private String keys(String place, String table) throws SQLException {
        DatabaseMetaData source = connection.getMetaData();
        String named = place.isEmpty() ? null : place;
        boolean hasSchemas = source.supportsSchemasInDataManipulation();
        String catalog = hasSchemas ? connection.getCatalog() : named;
        String schema = hasSchemas ? named : null;
        List<String> columns = new ArrayList<>();
        try {
            List<String> primary = new ArrayList<>();
            try (ResultSet rows = source.getPrimaryKeys(catalog, schema, table)) {
                while (rows.next()) {
                    primary.add(Json.object(
                        "column", rows.getString(4), "position", rows.getInt(5), "name", rows.getString(6)));
                }
            }
            columns.addAll(primary);
            List<String> foreign = new ArrayList<>();
            try (ResultSet rows = source.getImportedKeys(catalog, schema, table)) {
                while (rows.next() && foreign.size() <= KEY_COLUMNS_MAX) {
                    foreign.add(Json.object("schema", rows.getString(hasSchemas ? 2 : 1), "table", rows.getString(3),
                        "referenced", rows.getString(4), "column", rows.getString(8), "position", rows.getInt(9),
                        "name", rows.getString(12)));
                }
            }
            if (foreign.size() <= KEY_COLUMNS_MAX) columns.addAll(foreign);
        } catch (SQLException | UnsupportedOperationException unknown) {
            attempt(connection::rollback);
        }
        return "{\"keys\":[" + String.join(",", columns) + "]}";
    }

    private String describe(String query, String place, String table) throws SQLException {
        List<String> columns = new ArrayList<>();
        try (Statement statement = begin(); ResultSet rows = statement.executeQuery(query)) {
            ResultSetMetaData shape = rows.getMetaData();
            for (int at = 1; at <= shape.getColumnCount(); at++) {
                columns.add(Json.object("name", shape.getColumnLabel(at), "code", typeCode(shape.getColumnType(at)),
                    "type", shape.getColumnTypeName(at), "precision", shape.getPrecision(at),
                    "scale", shape.getScale(at), "signed", shape.isSigned(at)));
            }
        } finally {
            running = null;
        }
        return "{\"columns\":[" + String.join(",", columns) + "],\"comments\":[" + comments(place, table) + "]}";
    }

    /** The table's has the empty name. The driver takes names as patterns, so it may list other tables too. */
    private String comments(String place, String table) throws SQLException {
        DatabaseMetaData source = connection.getMetaData();
        String named = place.isEmpty() ? null : place;
        boolean hasSchemas = source.supportsSchemasInDataManipulation();
        String catalog = hasSchemas ? connection.getCatalog() : named;
        String schema = hasSchemas ? named : null;
        List<String> comments = new ArrayList<>();
        try {
            for (boolean isTable : new boolean[] {true, false}) {
                try (ResultSet rows = isTable
                        ? source.getTables(catalog, schema, table, null)
                        : source.getColumns(catalog, schema, table, "%")) {
                    while (rows.next()) {
                        boolean isInSchema = schema == null || schema.equals(rows.getString(2));
                        if (!isInSchema || !table.equals(rows.getString(3))) continue;
                        String nameOrKind = rows.getString(4);
                        String text = rows.getString(isTable ? 5 : 12);
                        // MySQL's comment on every view is its kind.
                        if (text == null || isTable && text.equals(nameOrKind)) continue;
                        comments.add(Json.object("name", isTable ? "" : nameOrKind, "text", text));
                    }
                }
            }
        } catch (SQLException | UnsupportedOperationException unknown) {
            attempt(connection::rollback);
        }
        return String.join(",", comments);
    }

    private static String typeCode(int number) {
        try {
            return JDBCType.valueOf(number).getName();
        } catch (IllegalArgumentException vendorsOwn) {
            return Integer.toString(number);
        }
    }

    /** The last column of {@code query} is the table's row count. {@code count} gives it for a result without rows. */
    private String read(String query, String count, int fetchSize, boolean rounds, List<String> readers)
            throws Exception {
        Long total = null;
        // Not closed after a failure, when the process ends anyway: some drivers would first read all remaining rows.
        Statement statement = begin();
        // MySQL's driver streams only with this value.
        boolean isMySQL = connection.getMetaData().getDriverName().startsWith("MySQL Connector");
        statement.setFetchSize(isMySQL ? Integer.MIN_VALUE : fetchSize);
        ResultSet rows = statement.executeQuery(query);
        Cell[] cells = new Cell[readers.size()];
        for (int at = 0; at < cells.length; at++) cells[at] = new Cell(rows, at + 1, readers.get(at), rounds);
        while (rows.next()) {
            files.write(cells);
            if (total == null) total = rows.getLong(cells.length + 1);
        }
        files.finish();
        if (total == null) {
            ResultSet counted = statement.executeQuery(count);
            total = counted.next() ? counted.getLong(1) : 0;
        }
        running = null;
        statement.close();
        return Json.object("count", total);
    }

    private Statement begin() throws SQLException {
        running = connection.createStatement(ResultSet.TYPE_FORWARD_ONLY, ResultSet.CONCUR_READ_ONLY);
        return running;
    }

    private interface Step {
        void run() throws SQLException;
    }

    /** For what a driver need not support, and for cleaning up. */
    private static void attempt(Step step) {
        try {
            step.run();
        } catch (SQLException | UnsupportedOperationException ignored) {
            // A broken connection is reported by the next request.
        }
    }
}
