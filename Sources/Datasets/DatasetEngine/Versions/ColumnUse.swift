internal import Base
package import Catalog
internal import ColumnBinding
internal import Columnar

/// Something that knows columns of a dataset by their names.
package struct ColumnUse: Sendable {
    package enum Kind: Sendable {
        /// A policy. It needs its columns, unless it follows them.
        case condition
        /// The dataset's own definition, which needs its columns too, and hides nothing from one reader.
        case option
        case grant
        /// A function, a stream or a page. A column that goes does no harm.
        case reader
        /// It is bound to the ids of columns, and knows only fields and labels by their names.
        case view
    }

    /// Such as `policy "own"`.
    package let owner: String
    package let kind: Kind
    /// Folded. There may be other words among them.
    private var names: Set<String>
    /// Its texts, folded, which may name labels of enums and nested fields.
    private var strings: [String]
    /// The folded names that find their columns also after a rename, and fail after a drop.
    private var followed: Set<String> = []

    package init(_ owner: String, _ kind: Kind, columns: [String], strings: [String] = []) {
        (self.owner, self.kind, names) = (owner, kind, Set(columns.map(ColumnDefinition.folded)))
        self.strings = strings.map(ColumnDefinition.folded)
    }

    /// Every word and quoted name of the text counts. Strings are kept apart, where it is plain where they end.
    package init(_ owner: String, _ kind: Kind, sql: String) {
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
        self.init(owner, kind, columns: names, strings: strings)
    }

    /// Whether it has this name, as a column or as another word.
    package func mentions(_ name: String) -> Bool { names.contains(ColumnDefinition.folded(name)) }

    /// Whether one of its strings has this text, as that of an array may.
    func quotes(_ text: String) -> Bool { strings.contains { $0.contains(ColumnDefinition.folded(text)) } }

    /// The same names, for another owner.
    package func used(by owner: String, as kind: Kind) -> ColumnUse {
        ColumnUse(owner, kind, columns: Array(names), strings: strings)
    }

    package mutating func follow(_ columns: [String]) { followed.formUnion(columns.map(ColumnDefinition.folded)) }

    func follows(_ name: String) -> Bool { followed.contains(name) }

    /// With the names that its columns have after `renames`.
    func following(_ renames: [String: String]) -> ColumnUse {
        var use: ColumnUse = self
        let current: [String] = followed.compactMap { renames[$0].map(ColumnDefinition.folded) }
        use.followed.formUnion(current.filter { !names.contains($0) })
        use.names.formUnion(current)
        return use
    }

    mutating func exclude(_ folded: Set<String>) { names.subtract(folded) }

    /// Makes it rely on all that `other` names too.
    package mutating func include(_ other: ColumnUse) {
        names.formUnion(other.names)
        strings += other.strings
        followed.formUnion(other.followed)
    }
}

extension ColumnUse {
    /// Of a policy on another relation than `dataset`. It follows renames of the columns that it reads there itself.
    package init(_ owner: String, _ condition: TablePolicy.Condition, reading dataset: DatasetName) {
        self.init(owner, .condition, sql: condition.text)
        for read in condition.dependencies
        where read.kind == .dataset && DatasetName(schema: read.schema, name: read.name).folded == dataset.folded {
            follow(read.columns?.map(\.name) ?? [])
        }
    }
}
