internal import Base
internal import Catalog
internal import Columnar

/// Something that knows columns of a dataset by their names.
package struct ColumnUse: Sendable {
    /// Such as `policy "own"`.
    let owner: String
    /// Folded. There may be other words among them.
    private var names: Set<String>
    /// Its texts, folded, which may name labels of enums and nested fields.
    private var strings: [String]
    /// It only shows the columns, so one that goes does no harm.
    let onlyShows: Bool

    package init(_ owner: String, columns: [String], strings: [String] = [], onlyShows: Bool = false) {
        (self.owner, names, self.onlyShows) = (owner, Set(columns.map(ColumnDefinition.folded)), onlyShows)
        self.strings = strings.map(ColumnDefinition.folded)
    }

    /// Every word and quoted name of the text counts. Strings are kept apart, where it is plain where they end.
    package init(_ owner: String, sql: String, onlyShows: Bool = false) {
        var (names, strings): ([String], [String]) = ([], [])
        for match in sql.matches(of: #/"(?:[^"]|"")*"|'(?:[^']|'')*'|\w[\w$]*/#) {
            let inner = String(match.output.dropFirst().dropLast())
            switch match.output.first {
            case "\"": names.append(inner.replacing("\"\"", with: "\""))
            case "'": strings.append(inner.replacing("''", with: "'"))
            default: names.append(String(match.output))
            }
        }
        if sql.contains("\\") || sql.contains("$") || sql.contains("--") || sql.contains("/*") {
            names += sql.matches(of: #/\w+/#).map { String($0.output) }
            strings.append(sql)
        }
        self.init(owner, columns: names, strings: strings, onlyShows: onlyShows)
    }

    /// Whether it has this name, as a column or as another word.
    package func mentions(_ name: String) -> Bool { names.contains(ColumnDefinition.folded(name)) }

    /// Whether one of its strings has this text, as that of an array may.
    func quotes(_ text: String) -> Bool { strings.contains { $0.contains(ColumnDefinition.folded(text)) } }

    /// Makes it rely on all that `other` names too.
    package mutating func include(_ other: ColumnUse) {
        names.formUnion(other.names)
        strings += other.strings
    }
}
