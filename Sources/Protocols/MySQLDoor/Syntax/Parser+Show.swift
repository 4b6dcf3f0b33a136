// SHOW and DESCRIBE are queries of information_schema, with the client's LIKE or WHERE as a filter around them.
internal import Base

extension Parser {
    private static let lists: [String: (columns: String, table: String)] = [
        "DATABASES": ("schema_name `Database`", "schemata"),
        "VARIABLES": ("variable_name Variable_name, variable_value Value", "session_variables"),
        "STATUS": ("variable_name Variable_name, variable_value Value", "session_status"),
        "WARNINGS": ("level Level, code Code, message Message", "session_warnings"),
        "ERRORS": ("level Level, code Code, message Message", "session_errors"),
        "ENGINES": ("engine Engine, support Support, comment Comment, transactions Transactions", "engines"),
        "COLLATION": (
            """
            collation_name Collation, character_set_name Charset, id Id, is_default `Default`, is_compiled Compiled,
            sortlen Sortlen, pad_attribute Pad_attribute
            """, "collations"
        ),
        "CHARSET": (
            """
            character_set_name Charset, description Description, default_collate_name `Default collation`, maxlen Maxlen
            """, "character_sets"
        ),
    ]

    mutating func show() throws(LeibrixError) -> ParsedQuery {
        let isFull = accept(oneOf: "FULL", "SESSION", "GLOBAL") == "FULL"
        if accept("TABLE", "STATUS") {
            let columns = """
                table_name Name, engine Engine, version Version, row_format Row_format, table_rows `Rows`,
                avg_row_length Avg_row_length, data_length Data_length, max_data_length Max_data_length,
                index_length Index_length, data_free Data_free, auto_increment Auto_increment, create_time Create_time,
                update_time Update_time, check_time Check_time, table_collation Collation, checksum Checksum,
                create_options Create_options, table_comment Comment
                """
            return try listing(columns, from: "tables", of: [namedSchema() ?? schema])
        }
        if accept("CREATE", "TABLE") {
            return try listing(
                "table_name `Table`, definition `Create Table`", from: "table_definitions", of: shownTable())
        }
        switch accept("CHARACTER", "SET") ? "CHARSET" : advance().key {
        case "TABLES":
            let schema = try namedSchema() ?? schema
            let columns =
                "table_name \("Tables_in_\(schema)".enclosed(in: "`"))" + (isFull ? ", table_type Table_type" : "")
            return try listing(columns, from: "tables", of: [schema])
        case "COLUMNS", "FIELDS": return try showColumns(isFull: isFull)
        case "INDEX", "INDEXES", "KEYS":
            let columns = """
                table_name `Table`, non_unique Non_unique, index_name Key_name, seq_in_index Seq_in_index,
                column_name Column_name, collation Collation, cardinality Cardinality, sub_part Sub_part, packed Packed,
                nullable `Null`, index_type Index_type, comment Comment, index_comment Index_comment,
                is_visible Visible, expression Expression
                """
            return try listing(columns, from: "statistics", of: shownTable(), order: "index_name <> 'PRIMARY', 3, 4")
        case let word:
            guard let list = Self.lists[word == "SCHEMAS" ? "DATABASES" : word] else {
                throw .unsupported("SHOW \(word)")
            }
            return try listing(list.columns, from: list.table, of: [])
        }
    }

    mutating func showColumns(isFull: Bool) throws(LeibrixError) -> ParsedQuery {
        let columns = """
            column_name Field, column_type Type, \(isFull ? "collation_name Collation," : "") is_nullable `Null`,
            column_key `Key`, column_default `Default`, extra Extra
            \(isFull ? ", privileges Privileges, column_comment Comment" : "")
            """
        return try listing(columns, from: "columns", of: shownTable(), order: "ordinal_position")
    }

    private mutating func namedSchema() throws(LeibrixError) -> String? {
        accept(oneOf: "FROM", "IN") == nil ? nil : try name()
    }

    private mutating func shownTable() throws(LeibrixError) -> [String] {
        accept(oneOf: "FROM", "IN")
        let path = try path()
        return [try namedSchema() ?? path.dropLast().last ?? schema, path[path.count - 1]]
    }

    /// `subject` is empty, a schema, or a schema and a table.
    private mutating func listing(_ columns: String, from table: String, of subject: [String], order: String = "1")
        throws(LeibrixError) -> ParsedQuery
    {
        var parser = try Parser(
            Array("SELECT \(columns) FROM information_schema.\(table) ORDER BY \(order)".utf8), schema: schema)
        var query = try parser.query()
        guard case .select(var select) = query.body, case .value(let first, _) = select.items[0] else {
            throw unexpected
        }
        let tests = zip(["table_schema", "table_name"], subject).map {
            Expression.call("=", [.column([$0]), .string($1)])
        }
        select.filter = tests.count > 1 ? .call("AND", tests) : tests.first
        // HAVING sees the columns by the names that the client knows.
        if accept("LIKE") {
            select.having = .call("LIKE", [first, try primary()])
        } else if accept("WHERE") {
            select.having = try expression()
        }
        query.body = .select(select)
        return ParsedQuery(
            query: query, tables: tables + parser.tables, parameterCount: parameterCount,
            subject: subject.isEmpty ? nil : subject)
    }
}
