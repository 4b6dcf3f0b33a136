internal import Base
internal import SQLSyntax

/// One overload of a function, as its source describes it.
package struct SourceFunction: Sendable {
    /// Schema and name.
    package let path: [String]
    /// Its CREATE OR REPLACE FUNCTION, with a schema before each type that is not built in.
    package let definition: String
    /// Empty where the body is not in quotes, and so among the tokens of the definition.
    package let body: String
    package var argumentCount: Int = 0
    /// Why it is not imported.
    package var refusal: String?
    /// False for aggregates, procedures and the functions of triggers.
    package var isPlain: Bool = true
    /// Whether everybody may call it.
    package var isPublic: Bool = true
    /// That of the source's sessions.
    package var searchPath: String = ""

    package init(path: [String], definition: String, body: String) {
        (self.path, self.definition, self.body) = (path, definition, body)
    }
}

extension SourceFunction {
    typealias Name = (schema: String?, name: String)

    /// What its body reads and calls, and what its defaults call.
    func references() throws(LeibrixError) -> (relations: [Name], calls: [Name]) {
        let texts: [SQLText] = [try SQLText(definition), try SQLText(body)]
        var calls: [Name] = []
        for text in texts {
            for place in text.tokens.indices.dropFirst(1) where text.token(at: place + 1).kind == .leftParen {
                guard let name = text.name(text.tokens[place]) else { continue }
                let isQualified: Bool = place > 1 && text.tokens[place - 1].kind == .dot
                calls.append((isQualified ? text.name(text.tokens[place - 2]) : nil, name))
            }
        }
        // The first is its own name in the definition.
        return (texts.flatMap { $0.relations(named: { _ in true }) }, Array(calls.dropFirst()))
    }

    /// With the names that the types of its parameters and its result have here.
    func localDefinition(type: ([String]) -> String?) throws(LeibrixError) -> String {
        let text: SQLText = try SQLText(definition)
        var edits: TextEdits = TextEdits(text)
        for (place, token) in text.tokens.enumerated() where text.token(at: place + 1).kind == .dot {
            let last: Token = text.token(at: place + 2)
            guard text.token(at: place + 3).kind != .leftParen, let schema = text.name(token),
                let name = text.name(last), let local = type([schema, name])
            else { continue }
            edits.replace(token.start..<last.end, local)
        }
        return edits.sql
    }
}

/// A source's own types, by schema and name.
package struct SourceTypeNames: Sendable {
    /// The built-in type below each.
    package var domains: [[String]: String] = [:]
    package var enums: [[String]: [String]] = [:]

    package init() {}
}
