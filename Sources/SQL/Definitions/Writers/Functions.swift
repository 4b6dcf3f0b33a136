internal import Base
package import Catalog

extension Definition {
    /// Its body has today's names.
    package init(_ function: FunctionDefinition) {
        self.init(
            function.isProcedure ? .procedure : .function, schema: function.schema, name: function.name,
            detail: DefinitionKey.signature(function.arguments.map(\.type)))
        statements = [function.createStatement]
        attach(owner: function.owner, function.grants, comment: function.comment)
    }
}

extension FunctionDefinition {
    fileprivate var createStatement: String {
        let path: String = DefinitionKey(.table, schema: schema, name: name).sql
        let head = "CREATE \(isProcedure ? "PROCEDURE" : "FUNCTION") \(path)"
        var clauses: [String] = [head + Self.list(parameters.filter { $0.mode != .table })]
        let table: [Parameter] = parameters.filter { $0.mode == .table }
        if !table.isEmpty {
            clauses.append("RETURNS TABLE " + Self.list(table))
        } else if !isProcedure {
            clauses.append("RETURNS \(returnsSet ? "SETOF " : "")\(result.type)")
        }
        clauses.append("LANGUAGE \(language)")
        if volatility != "VOLATILE" { clauses.append(volatility) }
        if isStrict { clauses.append("STRICT") }
        if isDefiner { clauses.append("SECURITY DEFINER") }
        for (name, values) in settings.sorted(by: { $0.key < $1.key }) {
            clauses.append("SET \(name) = \(values.map { sqlString($0) }.joined(separator: ", "))")
        }
        var quote = "$$"
        while (body + "$").contains(quote) { quote = "$body" + quote.dropFirst() }
        return (clauses + ["AS \(quote)\(body)\(quote)"]).joined(separator: " ")
    }

    private static func list(_ parameters: [Parameter]) -> String {
        let modes: [Parameter.Mode: String] = [.output: "OUT", .both: "INOUT", .variadic: "VARIADIC"]
        let items: [String] = parameters.map { parameter in
            let words: [String?] = [
                modes[parameter.mode], parameter.name.map { sqlIdentifier($0) }, parameter.type,
                parameter.defaultSQL.map { "DEFAULT " + $0 },
            ]
            return words.compactMap(\.self).joined(separator: " ")
        }
        return "(\(items.joined(separator: ", ")))"
    }
}
