internal import Base

/// A name as SQL writes it, perhaps with a schema: `public."Order"`. Unquoted parts are lower case.
struct SQLName: Hashable {
    var schema: String?
    var name: String

    init(schema: String, name: String) {
        self.schema = schema
        self.name = name
    }

    /// Throws `invalidName` for anything but one or two names; a third part in front, the database, is left out.
    init(_ text: String) throws(LeibrixError) {
        var parts: [String] = []
        var current = ""
        var quoted = false
        var wasQuoted = false
        // Blanks around a part mean nothing. Those inside one stay, as in `double precision`.
        var blanks: String = ""
        for character in text.unicodeScalars {
            switch character {
            case "\"":
                if !quoted, wasQuoted { current += "\"" }
                quoted.toggle()
                wasQuoted = true
            case "." where !quoted:
                parts.append(current)
                current = ""
                wasQuoted = false
                blanks = ""
            case _ where !quoted && character.isASCII && character.properties.isWhitespace:
                if !current.isEmpty { blanks.unicodeScalars.append(character) }
            default:
                current += blanks + (quoted ? String(character) : String(character).lowercased())
                blanks = ""
            }
        }
        parts.append(current)
        guard !quoted, parts.count <= 3, parts.allSatisfy({ !$0.isEmpty }) else {
            throw LeibrixError(.invalidName, "invalid name syntax: \"\(text)\"", hint: "Write name or schema.name.")
        }
        name = parts[parts.count - 1]
        schema = parts.count > 1 ? parts[parts.count - 2] : nil
        if schema == "main" { schema = "public" }
    }

    /// The name with quotes where it needs them.
    static func quoted(_ name: String) -> String {
        reserved.contains(name) ? sqlIdentifier(name) : sqlIdentifierIfNeeded(name)
    }

    private static let reserved = Set(SystemFacts.keywords.filter { !$0[1].hasPrefix("U") }.map { String($0[0]) })
}
