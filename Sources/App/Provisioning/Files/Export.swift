package import Base
internal import Definitions
internal import SQLSyntax

/// A row of SHOW DEFINITIONS.
package struct DefinitionRow: Sendable {
    let tenant: String
    let kind: Definition.Kind
    let schema: String
    let name: String
    let text: String

    /// nil for a kind that a later release has added.
    package init?(_ row: [String?]) {
        guard row.count >= 5, let kind = Definition.Kind(rawValue: row[1] ?? "") else { return nil }
        (tenant, self.kind, schema, name, text) = (row[0] ?? "", kind, row[2] ?? "", row[3] ?? "", row[4] ?? "")
    }

    /// Without a function's arguments.
    var key: DefinitionKey { DefinitionKey(kind, schema: schema, name: name) }
}

/// A tenant's definitions as files.
package struct Export: Sendable {
    package private(set) var files: [SourceFile] = []
    /// The variables that it has introduced for secrets.
    package private(set) var variables: [String] = []

    /// It keeps the variables of the `earlier` files, and throws where it cannot.
    package init(_ rows: [DefinitionRow], earlier: TenantConfiguration = TenantConfiguration()) throws(LeibrixError) {
        var texts: [String: String] = [:]
        for row in rows where !row.text.isEmpty {
            let path: String = SourceFile.path(of: row.kind, schema: row.schema, name: row.name)
            texts[path, default: ""] += try text(of: row, earlier.placeholders[row.key] ?? [])
        }
        for row in rows {
            guard let placeholders = earlier.placeholders[row.key],
                let text = texts[SourceFile.path(of: row.kind, schema: row.schema, name: row.name)],
                placeholders.contains(where: { $0.option == nil && !$0.isIn(text) })
            else { continue }
            // Only its value tells which string was a variable's, so any of them may be an earlier secret.
            throw LeibrixError(
                .configuration,
                "nothing was exported, since \(row.kind.rawValue) \(row.key) lacks the value of a variable of its file",
                detail: earlier.paths[row.key].map { "\(row.tenant)/\($0)" },
                hint: "Set the variable to the server's value, apply the file, or remove the variable. "
                    + "A function's body keeps one only as AS '…'.")
        }
        files = texts.map { SourceFile(path: $0.key, text: $0.value) }.sorted { $0.path < $1.path }
    }

    private mutating func text(of row: DefinitionRow, _ placeholders: [Placeholder]) throws(LeibrixError) -> String {
        if row.kind == .model || row.kind == .page,
            case .administration(.saved(let saved)) = try ParsedStatement(row.text).statement,
            let content = saved.content
        {
            return (saved.isModel ? try JSON.parse(content).text(indent: true) : content) + "\n"
        }
        var introduced: [String] = []
        let text = try SQLText(row.text).withVariables(placeholders, byOption: row.kind.hasOptions) { option, value in
            guard value == Definition.hiddenValue, row.kind.isSecret(option: option) else { return nil }
            let parts: [String] = [Self.word(row.tenant), row.kind.rawValue.uppercased(), Self.word(row.name)]
            let words: String = (parts + [option.uppercased()]).joined(separator: "_")
            let name = String(words.map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" })
            introduced.append(name)
            return "${\(name)}"
        }
        variables += introduced
        return text
    }

    /// A name as part of a variable's. Two names never give one word, or their objects would share a secret.
    private static func word(_ name: String) -> String {
        name.utf8.map { byte -> String in
            if "abcdefghijklmnopqrstuvwxyz0123456789_".utf8.contains(byte) {
                return String(Unicode.Scalar(byte)).uppercased()
            }
            return (byte < 16 ? "x0" : "x") + String(byte, radix: 16, uppercase: true)
        }.joined()
    }
}
