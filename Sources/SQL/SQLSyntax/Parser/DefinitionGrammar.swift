internal import Base

/// CREATE OR REPLACE and DROP of one of Explore's models or pages.
public struct SavedStatement: Sendable, Hashable {
    public let isModel: Bool
    /// A model has the name of its relation.
    public let name: ObjectName
    /// nil for DROP.
    public let content: String?

    public var tag: String { (content == nil ? "DROP " : "CREATE ") + (isModel ? "MODEL" : "PAGE") }
}

/// The statements that `leibrix export`, `plan` and `apply` rest on.
enum DefinitionGrammar {
    static let shownKinds: [String] = [
        "tenant", "role", "user", "schema", "catalog", "mirror", "function", "procedure", "index", "rollup", "policy",
    ]

    /// Behind SHOW: DEFINITIONS | CHANGES FOR 'statements', … nil, with nothing read, for anything else.
    static func show(_ parser: inout Parser) throws(LeibrixError) -> ShowStatement? {
        if parser.isAt("definitions"), parser.token(after: 1).kind != .dot {
            parser.advance()
            try parser.expectEnd()
            return .definitions
        }
        guard parser.accept("changes", "for") else { return nil }
        var texts: [String] = []
        repeat { texts.append(try quotedText(&parser, "a definition in quotes")) } while parser.accept(.comma)
        try parser.expectEnd()
        return .changes(texts)
    }

    /// Behind SHOW CREATE and one of `shownKinds`.
    static func showCreate(of kind: String, _ parser: inout Parser) throws(LeibrixError) -> ShowStatement {
        var policy: Identifier?
        if kind == "policy" {
            policy = try parser.identifier("a policy")
            try parser.expect("on")
        }
        let name: ObjectName = try parser.objectName(policy == nil ? "a \(kind)" : "a relation")
        try parser.expectEnd()
        return .createObject(kind: kind == "user" ? "role" : kind, name, policy: policy)
    }

    /// Behind CREATE: OR REPLACE MODEL|PAGE name AS 'content'. Behind DROP: MODEL|PAGE name. nil for anything else.
    static func saved(_ verb: String, _ parser: inout Parser) throws(LeibrixError) -> SavedStatement? {
        var ahead: Parser = parser
        guard verb == "drop" || verb == "create" && ahead.accept("or", "replace") else { return nil }
        let isModel: Bool = ahead.accept("model")
        guard isModel || ahead.accept("page") else { return nil }
        parser = ahead
        let name: ObjectName = try parser.objectName(isModel ? "a relation" : "a page", partsMax: isModel ? 2 : 1)
        var content: String?
        if verb == "create" {
            try parser.expect("as")
            content = try quotedText(&parser, "its content in quotes")
        }
        try parser.expectEnd()
        return SavedStatement(isModel: isModel, name: name, content: content)
    }

    private static func quotedText(_ parser: inout Parser, _ wanted: String) throws(LeibrixError) -> String {
        guard parser.token.isString, let value = parser.text.stringValue(parser.token) else {
            throw parser.unexpected(wanted: wanted)
        }
        parser.advance()
        return value
    }
}
