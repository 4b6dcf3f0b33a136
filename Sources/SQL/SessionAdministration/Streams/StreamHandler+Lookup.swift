package import Base
internal import Catalog
internal import Columnar
package import SQLSyntax
package import SessionCore
package import StreamHost

extension ConnectorClause {
    /// The connector of FROM or INTO, or of WITH (connector = 'files', format = 'json', …); what is left of the options is the connector's.
    static func given(
        _ clause: ConnectorClause?, _ format: Identifier?, _ options: [StatementOption]
    ) -> (connector: ConnectorClause?, format: Identifier?, options: [StatementOption]) {
        guard clause == nil, let option = options.first(where: { $0.name.name == "connector" }), let kind = option.value.text else { return (clause, format, options) }
        let written = options.first { $0.name.name == "format" }
        let made = written.flatMap { option in option.value.text.map { Identifier($0.lowercased(), position: option.position) } }
        let rest = options.filter { $0.name.name != "connector" && (made == nil || $0.name.name != "format") }
        return (ConnectorClause(kind: Identifier(kind.lowercased(), position: option.position), options: []), format ?? made, rest)
    }
}

extension StreamHandler {
    /// CREATE LOOKUP TABLE, as the host takes it. The connector stands behind FROM or is an option.
    package func lookup(_ create: CreateLookup, _ name: Identifier, _ parsed: ParsedQuery) throws(LeibrixError)
        -> StreamObject
    {
        var object = newObject(.lookup, name, parsed)
        for column in create.columns {
            guard !object.columns.contains(where: { $0.name == column.name.name }) else {
                throw LeibrixError(
                    .streamConfiguration, "column \"\(column.name.name)\" specified more than once", hint: "Keep one of them.", position: column.name.position, sqlState: "42701")
            }
            object.columns.append(try field(column, parsed))
        }
        for column in create.key {
            guard object.columns.contains(where: { $0.name == column.name }) else {
                throw LeibrixError(
                    .undefinedColumn, "column \"\(column.name)\" does not exist",
                    hint: suggestion(for: column.name, among: object.columns.map(\.name), what: "columns") ?? "The key is of the table's columns.", position: column.position)
            }
            object.key.append(column.name)
        }
        guard !object.key.isEmpty else {
            throw LeibrixError(
                .streamConfiguration, "lookup table \"\(name.name)\" needs a primary key", hint: "Write PRIMARY KEY (column, …) behind the columns: rows are asked by it.",
                position: name.position)
        }
        let (connector, format, options) = ConnectorClause.given(create.connector, create.format, create.options)
        guard let kind = connector?.kind else {
            throw LeibrixError(
                .streamConfiguration, "lookup table \"\(name.name)\" needs a connector", hint: "FROM POSTGRES (…), FROM FILES (…), or WITH (connector = 'postgres', …).",
                position: name.position)
        }
        guard context.user.isAdministrator else {
            throw LeibrixError(
                .permissionDenied, "permission denied for CREATE LOOKUP TABLE FROM \(kind.name.uppercased())", hint: "Ask an administrator: SHOW USERS lists them.", position: kind.position)
        }
        object.connector = kind.name
        object.format = format?.name
        object.options = ((connector?.options ?? []) + options).map(\.spec)
        return object
    }
}
