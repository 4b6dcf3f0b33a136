// PostgreSQL's rules applied to a change of one table: names, types and conversions. What comes out has no names, no texts without a type
// and no conversion left to do; who runs it decides nothing any more. nil is "not known here": the statement goes the general way.
package import Base
package import Catalog
package import Columnar
package import PostgresInput

/// What a row gets in one column.
package enum WrittenValue: Sendable {
    case value(Value)
    /// The transaction's beginning, in the column's type.
    case now
    /// A sequence's next number.
    case next(of: TableID)
}

/// INSERT … VALUES that asks nothing of other rows: a value for every column of the table, row by row.
package struct WrittenRows: Sendable {
    package var rows: [[WrittenValue]]
    /// What RETURNING shows: labels, and places in the table's columns.
    package var returned: [(label: String, place: Int)]
}

package struct Analyzer: Sendable {
    let sql: String
    let table: TableDefinition
    let catalog: TableCatalog
    let searchPath: [String]
    let reader: ConstantReader

    /// `sql` is the text whose syntax is analyzed, for positions in errors.
    package init(_ sql: String, table: TableDefinition, catalog: TableCatalog, searchPath: [String], zone: TimeZone) {
        self.sql = sql
        self.table = table
        self.catalog = catalog
        self.searchPath = searchPath
        reader = ConstantReader(zone: zone)
    }

    package func insert(_ insert: ChangeSyntax) throws(LeibrixError) -> WrittenRows? {
        guard let action = insert.plainAction, let given = action.source?.plainRows, let places = places(action.targets, given),
            let returned = returned(insert.returning, insert.relation)
        else { return nil }
        let isDefaultAsked = given.contains { row in row.contains { if case .defaultValue = $0.kind { true } else { false } } }
        var pattern: [WrittenValue] = []
        pattern.reserveCapacity(table.columns.count)
        for (place, column) in table.columns.enumerated() {
            let isGiven = places.contains(place)
            if isGiven, column.identity?.kind == .always { return nil }
            guard let value = isGiven && !isDefaultAsked ? .value(.null) : try defaultValue(column) else { return nil }
            pattern.append(value)
        }
        var rows: [[WrittenValue]] = []
        rows.reserveCapacity(given.count)
        for row in given {
            // Too few and too many values the general way words.
            guard row.count == places.count else { return nil }
            var values = pattern
            for (expression, place) in zip(row, places) {
                if case .defaultValue = expression.kind { continue }
                guard let value = try value(expression, for: table.columns[place]) else { return nil }
                values[place] = value
            }
            rows.append(values)
        }
        return WrittenRows(rows: rows, returned: returned)
    }

    /// nil where it shows more than columns.
    func returned(_ targets: [TargetSyntax], _ relation: RelationSyntax) -> [(label: String, place: Int)]? {
        var returned: [(label: String, place: Int)] = []
        for target in targets {
            switch target.value.kind {
            case .star(let names, _) where names.isEmpty || names == [relation.reference]: returned += table.columns.enumerated().map { ($1.name, $0) }
            case .column(let names):
                guard let place = place(names, relation) else { return nil }
                returned.append((target.name.isEmpty ? table.columns[place].name : target.name, place))
            default: return nil
            }
        }
        return returned
    }

    private func places(_ columns: [TargetSyntax], _ rows: [[ExpressionSyntax]]) -> [Int]? {
        guard !columns.isEmpty else {
            // Fewer values than columns: the rest has its defaults.
            guard let count = rows.first?.count, count <= table.columns.count else { return nil }
            return Array(0..<count)
        }
        var places: [Int] = []
        for column in columns {
            guard let place = table.position(ofColumn: column.name), !places.contains(place) else { return nil }
            places.append(place)
        }
        return places
    }

    /// Where the named column stands; nil for none.
    func place(_ names: [String], _ relation: RelationSyntax) -> Int? {
        guard names.count == 1 || names.count == 2 && names[0] == relation.reference else { return nil }
        return table.position(ofColumn: names[names.count - 1])
    }

    // MARK: Values

    func value(_ expression: ExpressionSyntax, for column: TableColumn) throws(LeibrixError) -> WrittenValue? {
        if expression.isNow { return column.type.isMoment ? .now : nil }
        guard let constant = reader.constant(expression) else { return nil }
        do throws(LeibrixError) {
            return try reader.assigned(constant, to: column).map { .value($0) }
        } catch {
            throw located(error, constant.position)
        }
    }

    /// nil where the general way has to compute it.
    func defaultValue(_ column: TableColumn) throws(LeibrixError) -> WrittenValue? {
        if let identity = column.identity { return .next(of: identity.sequence) }
        guard let sql = column.defaultSQL else { return .value(.null) }
        guard case .query(let query)? = StatementSyntax("VALUES (\(sql)\n)"), let row = query.plainRows?.first, query.plainRows?.count == 1, row.count == 1
        else { return nil }
        if let sequence = sequence(row[0]) { return .next(of: sequence) }
        // A default that does not fit its column is an error of the rows that get it.
        return try? value(row[0], for: column)
    }

    /// nextval('name'), as serial's default is written.
    private func sequence(_ expression: ExpressionSyntax) -> TableID? {
        guard case .call(["nextval"], let arguments, nil) = expression.kind, arguments.count == 1 else { return nil }
        var argument = arguments[0]
        if case .cast(let inner, _) = argument.kind { argument = inner }
        guard case .string(let text) = argument.kind, !text.contains("\"") else { return nil }
        let parts = text.split(separator: ".").map(String.init)
        guard let name = parts.last, parts.count <= 2 else { return nil }
        for schema in parts.count == 2 ? [parts[0]] : searchPath {
            if case .sequence(let id)? = catalog.lookup(schema: schema, name: name) { return id }
        }
        return nil
    }

    /// The error with the place of a byte of the text, in characters.
    func located(_ error: LeibrixError, _ byte: Int) -> LeibrixError {
        guard byte >= 0, error.position == nil else { return error }
        var error = error
        error.position = sql.utf8.prefix(byte).count { $0 & 0xC0 != 0x80 } + 1
        return error
    }
}

extension ExpressionSyntax {
    /// Whether it is the transaction's beginning, as a timestamp with time zone.
    fileprivate var isNow: Bool {
        switch kind {
        case .session(.currentTimestamp), .call(["now"], _, nil), .call(["transaction_timestamp"], _, nil): true
        default: false
        }
    }
}

extension DataType {
    fileprivate var isMoment: Bool { self == .timestampTZ || self == .timestamp || self == .date }
}
