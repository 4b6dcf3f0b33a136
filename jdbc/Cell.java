package leibrix.jdbc;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.sql.Array;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;

/** One column of a result, as text that DuckDB casts back to the same value. A value that would change is refused. */
final class Cell {
    private static final LocalDateTime NANOS_MIN = LocalDateTime.of(1677, 9, 22, 0, 0);
    private static final LocalDateTime NANOS_MAX = LocalDateTime.of(2262, 4, 11, 0, 0);

    private final ResultSet rows;
    private final int column;
    private final String reader;
    private final int precision;
    private final int scale;
    private final boolean rounds;
    /** False once the driver has turned out to know only the classes of java.sql. */
    private boolean hasJavaTime = true;

    /** {@code reader} is a case of {@link #text}, "array", or "decimal PRECISION SCALE". */
    Cell(ResultSet rows, int column, String reader, boolean rounds) {
        String[] words = reader.split(" ");
        this.rows = rows;
        this.column = column;
        this.reader = words[0];
        this.precision = words.length > 1 ? Integer.parseInt(words[1]) : 0;
        this.scale = words.length > 2 ? Integer.parseInt(words[2]) : 0;
        this.rounds = rounds;
    }

    /** Appends a member to an open JSON object, or nothing for NULL. */
    void appendTo(StringBuilder line) throws SQLException, Failure {
        Object value;
        try {
            value = reader.equals("array") ? elements() : text();
        } catch (SQLException error) {
            throw new SQLException("column \"" + name() + "\" cannot be read", error);
        }
        if (rows.wasNull()) return;
        if (value == null) throw refusal("value", "has a value that its driver cannot convert");
        line.append(line.length() > 1 ? ",\"" : "\"").append(column - 1).append("\":");
        if (value instanceof String) {
            appendText(value, line);
            return;
        }
        Object[] elements = (Object[]) value;
        line.append('[');
        for (int at = 0; at < elements.length; at++) {
            if (elements[at] instanceof Object[]) throw refusal("value", "has an array of several dimensions");
            appendText(elements[at], at == 0 ? line : line.append(','));
        }
        line.append(']');
    }

    private void appendText(Object value, StringBuilder line) throws SQLException, Failure {
        if (value == null) line.append("null");
        else if (!Json.quote(value.toString(), line)) throw refusal("value", "has text that is not valid Unicode");
    }

    private Object[] elements() throws SQLException {
        Array array = rows.getArray(column);
        return array == null ? null : (Object[]) array.getArray();
    }

    private String text() throws SQLException, Failure {
        switch (reader) {
            case "boolean": return Boolean.toString(rows.getBoolean(column));
            case "long": return Long.toString(rows.getLong(column));
            case "float": return Float.toString(rows.getFloat(column));
            case "double": return Double.toString(rows.getDouble(column));
            case "decimal": return decimal(rows.getBigDecimal(column));
            case "padded": return withoutPadding(rows.getString(column));
            case "bytes":
                byte[] bytes = rows.getBytes(column);
                return bytes == null ? null : Base64.getEncoder().encodeToString(bytes);
            case "date": return date(temporal(LocalDate.class));
            case "time": return time(temporal(LocalTime.class));
            case "timestamp": case "nanos": return timestamp(temporal(LocalDateTime.class), "");
            case "instant": return timestamp(inUTC(temporal(OffsetDateTime.class)), "+00");
            default: return rows.getString(column);
        }
    }

    private String decimal(BigDecimal value) throws SQLException, Failure {
        if (value == null) return null;
        BigDecimal scaled = value.setScale(scale, RoundingMode.HALF_UP);
        String type = "DECIMAL(" + precision + ", " + scale + ")";
        if (scaled.precision() > precision) throw refusal("rounding", "has a value that is too large for " + type);
        if (!rounds && scaled.compareTo(value) != 0) throw refusal("rounding", "has more decimal places than " + type);
        return scaled.toPlainString();
    }

    private static String withoutPadding(String text) {
        if (text == null) return null;
        int end = text.length();
        while (end > 0 && text.charAt(end - 1) == ' ') end--;
        return text.substring(0, end);
    }

    /** The process runs in UTC, so a Timestamp has no daylight saving gaps to fall into. */
    private <T> T temporal(Class<T> type) throws SQLException {
        if (hasJavaTime) {
            try {
                return rows.getObject(column, type);
            } catch (SQLException | AbstractMethodError unsupported) {
                hasJavaTime = false;
            }
        }
        Timestamp old = rows.getTimestamp(column);
        if (old == null) return null;
        LocalDateTime value = old.toLocalDateTime();
        if (type == LocalDate.class) return type.cast(value.toLocalDate());
        if (type == LocalTime.class) return type.cast(value.toLocalTime());
        return type.cast(type == LocalDateTime.class ? value : value.atOffset(ZoneOffset.UTC));
    }

    // PostgreSQL's driver gives the largest and smallest values for infinity, -infinity and 24:00:00.

    private static LocalDateTime inUTC(OffsetDateTime value) {
        if (value == null) return null;
        boolean isInfinite = value.equals(OffsetDateTime.MAX) || value.equals(OffsetDateTime.MIN);
        return (isInfinite ? value : value.withOffsetSameInstant(ZoneOffset.UTC)).toLocalDateTime();
    }

    private static String date(LocalDate value) {
        if (value == null) return null;
        if (value.equals(LocalDate.MAX)) return "infinity";
        if (value.equals(LocalDate.MIN)) return "-infinity";
        return value.toString().replace("+", "");
    }

    private String time(LocalTime value) throws SQLException, Failure {
        if (value == null) return null;
        return value.equals(LocalTime.MAX) ? "24:00:00" : clock(value);
    }

    private String timestamp(LocalDateTime value, String zone) throws SQLException, Failure {
        if (value == null) return null;
        if (value.equals(LocalDateTime.MAX) || value.equals(LocalDateTime.MIN)) return date(value.toLocalDate());
        if (reader.equals("nanos") && (value.isBefore(NANOS_MIN) || value.isAfter(NANOS_MAX))) {
            throw refusal("rounding", "has a time outside the years 1678 to 2261, which TIMESTAMP_NS holds");
        }
        return date(value.toLocalDate()) + " " + clock(value.toLocalTime()) + zone;
    }

    /** DuckDB cuts off the digits that a type does not hold. */
    private String clock(LocalTime value) throws SQLException, Failure {
        if (value.getNano() % 1_000 != 0 && !reader.equals("nanos") && !rounds) {
            throw refusal("rounding", "has a time that is finer than a microsecond");
        }
        return DateTimeFormatter.ISO_LOCAL_TIME.format(value);
    }

    private Failure refusal(String kind, String what) throws SQLException {
        return new Failure(kind, "column \"" + name() + "\" " + what);
    }

    private String name() throws SQLException {
        return rows.getMetaData().getColumnLabel(column);
    }
}
