// MariaDB's JDBC driver against the tables of mysql_clients.py. Prints one line for each result.
import java.sql.*;

public class MariaDbClient {
    static void print(ResultSet rows, String... columns) throws SQLException {
        var line = new java.util.StringJoiner(" ");
        while (rows.next()) for (String column : columns) line.add(rows.getString(column));
        System.out.println(line);
    }

    public static void main(String[] arguments) throws Exception {
        String password = new String(System.in.readAllBytes(), "UTF-8");
        try (Connection connection = DriverManager.getConnection(arguments[0], "ana", password)) {
            DatabaseMetaData meta = connection.getMetaData();
            print(meta.getCatalogs(), "TABLE_CAT");
            print(meta.getTables("public", null, "%", new String[] {"TABLE"}), "TABLE_NAME");
            print(meta.getColumns("public", null, "child", "%"), "COLUMN_NAME", "TYPE_NAME", "NULLABLE");
            print(meta.getPrimaryKeys("public", null, "child"), "COLUMN_NAME");
            print(meta.getIndexInfo("public", null, "child", false, false), "INDEX_NAME");
            print(meta.getImportedKeys("public", null, "child"), "PKTABLE_NAME", "FKCOLUMN_NAME");
            print(meta.getExportedKeys("public", null, "kinds"), "FKTABLE_NAME");
            print(meta.getTablePrivileges("public", null, "child"), "PRIVILEGE");
            print(meta.getProcedures("public", null, "%"), "PROCEDURE_NAME");
            connection.setAutoCommit(false);
            connection.setReadOnly(true);
            PreparedStatement statement = connection.prepareStatement("SELECT * FROM kinds WHERE id = ? AND d = ?");
            statement.setInt(1, 1);
            statement.setDate(2, Date.valueOf("2024-02-29"));
            print(statement.executeQuery(), "price", "d");
            connection.rollback();
            System.out.println(connection.getTransactionIsolation() == Connection.TRANSACTION_READ_COMMITTED);
        }
    }
}
