// `${NAME}` stands for a variable of the environment inside '…', where no value can become SQL. `$${` is `${` itself.
internal import Base
internal import Catalog
internal import Connectors
internal import Definitions
internal import SQLSyntax

/// A string of a file that has variables.
struct Placeholder: Sendable {
    /// The option whose whole value it is.
    let option: String?
    let written: String
    /// nil while a variable is not set.
    let value: String?

    /// Whether a text from `withVariables` has it.
    func isIn(_ text: String) -> Bool { text.contains(sqlString(written)) }
}

extension SQLText {
    /// With the variables' values. `isLenient` leaves a string as it is if one of them is not set.
    func expanding(_ variables: [String: String], isLenient: Bool) throws(LeibrixError)
        -> (sql: String, placeholders: [Placeholder])
    {
        var (edits, placeholders) = (TextEdits(self), [Placeholder]())
        // In these, (name = value) is a condition.
        let hasOptions: Bool = !tokens.prefix(5).contains { token in
            ["policy", "view", "stream", "rollup", "index", "function", "procedure"].contains { isWord(token, $0) }
        }
        for (place, token) in tokens.enumerated() where token.kind == .string {
            guard let written = stringValue(token), written.contains("${") else { continue }
            let name: String? = hasOptions ? option(at: place) : nil
            var value: String?
            do throws(LeibrixError) { value = try ConfigVariables.expand(written, variables) } catch {
                guard isLenient, name != nil else {
                    throw LeibrixError(
                        .configuration, error.message, hint: "Set it in the environment, or write $${ for ${ itself.")
                }
            }
            placeholders.append(Placeholder(option: name, written: written, value: value))
            if let value { edits.replace(token.range, sqlString(value)) }
        }
        return (edits.sql, placeholders)
    }

    /// As a file has it: with the `placeholders` in the place of their values. `byOption` finds them by their options
    /// too, whose values the server may spell differently. `secret` gives the text for any other secret option.
    func withVariables(_ placeholders: [Placeholder], byOption: Bool, secret: (String, String) -> String?) -> String {
        var edits = TextEdits(self)
        for (place, token) in tokens.enumerated()
        where token.isLiteral || isWord(token, "true") || isWord(token, "false") {
            let (name, value) = (byOption ? option(at: place) : nil, stringValue(token))
            let known = placeholders.first { $0.option == nil ? $0.value == value : $0.option == name }
            if let text = known?.written ?? name.flatMap({ name in value.flatMap { secret(name, $0) } }) {
                edits.replace(token.range, sqlString(text))
            } else if token.kind == .string, let value, value.contains("${") {
                edits.replace(
                    token.range,
                    sqlString(value.split(separator: "${", omittingEmptySubsequences: false).joined(separator: "$${")))
            }
        }
        return edits.sql
    }

    /// The name before a value in (name = value, …), or PASSWORD.
    private func option(at place: Int) -> String? {
        if place > 0, isWord(tokens[place - 1], "password") { return "password" }
        guard place > 2, [.comma, .rightParen].contains(token(at: place + 1).kind) else { return nil }
        let hasSign: Bool = isSymbol(tokens[place - 1], "=") || isSymbol(tokens[place - 1], "=>")
        let label: Token = tokens[place - (hasSign ? 2 : 1)]
        return (name(label) ?? stringValue(label))?.lowercased()
    }
}

extension String {
    /// Wherever no letter or digit adjoins it.
    func replacingWord(_ word: String, with other: String) -> String {
        let parts: [Substring] = split(separator: word, omittingEmptySubsequences: false)
        var result = String(parts.first ?? "")
        for (before, after) in zip(parts, parts.dropFirst()) {
            let neighbours: [Character] = [before.last, after.first].compactMap { $0 }
            result += neighbours.contains(where: { $0.isLetter || $0.isNumber }) ? word : other
            result += String(after)
        }
        return result
    }
}

extension Definition.Kind {
    var hasOptions: Bool { [.tenant, .role, .catalog, .dataset, .mirror, .source, .lookupTable, .sink].contains(self) }

    func isSecret(option: String) -> Bool { SpecOption.isSecret(option) || self == .catalog && option == "key" }
}
