package import Catalog
internal import SQLSyntax

extension TableCatalog {
    /// The users' functions that a text may call, itself or through others. Overloads are not told apart.
    package func functions(calledBy sql: String, among all: [FunctionDefinition]? = nil) -> [FunctionDefinition] {
        var (found, left) = (
            [FunctionDefinition](), (all ?? functions).filter { !$0.isProcedure && !$0.returnsTrigger }
        )
        var texts = [sql]
        while !left.isEmpty, let next = texts.popLast() {
            guard let text = try? SQLText(next) else { continue }
            for place in text.tokens.indices where text.token(at: place + 1).kind == .leftParen {
                let name = text.name(text.tokens[place])
                let schema = place > 1 && text.tokens[place - 1].kind == .dot ? text.name(text.tokens[place - 2]) : nil
                let called = left.filter { $0.name == name && (schema == nil ? !$0.isNamesake : $0.schema == schema) }
                left.removeAll { function in called.contains { $0.id == function.id } }
                found += called
                texts += called.map(\.body)
            }
        }
        return found.sorted { $0.id < $1.id }
    }
}

extension FunctionDefinition {
    /// All that its results depend on.
    var behaviour: String {
        let types = (parameters + [result]).map { "\($0.engineType) \($0.defaultSQL ?? "")" }
        return "\(schema).\(name) \(types) \(isStrict) \(runsStatements) \(body)"
    }
}
