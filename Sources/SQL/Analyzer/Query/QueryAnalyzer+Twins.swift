// "Day" and day are two names, and one to the engine: in `SELECT to_char(day, 'Mon') AS "Day" … ORDER BY day` it would sort by the label. Where such
// twins meet, a column is written with its relation and a label as its place. Twins in stored tables are Catalog's `TwinNames`.
internal import Catalog
internal import SQLSyntax

extension QueryAnalyzer {
    /// `keys` are those of ORDER BY and DISTINCT ON, which take a label before a column; GROUP BY takes a column first.
    mutating func separateTwins(keys: [ExpressionSyntax], groups: [ExpressionSyntax], among items: [Typed], _ scope: Scope) {
        for (place, key) in (keys + groups).enumerated() {
            switch key.kind {
            case .groupingSet(_, let inner) where place >= keys.count, .row(let inner) where place >= keys.count:
                separateTwins(keys: [], groups: inner, among: items, scope)
            // With COLLATE a name is no label.
            case .collated(let inner, _):
                guard case .column(let names) = inner.kind, names.count == 1, inner.position >= 0, analysis.meanings[inner.position] == nil, affords(scope.size) else {
                    break
                }
                analysis.meanings[inner.position] = scope.column(names)?.owner.map { .column(of: $0) }
            default: break
            }
            guard case .column(let names) = key.kind, let name = names.last, affords(scope.size + items.count) else { continue }
            let labels = names.count == 1 ? items.map(\.column.name) : []
            guard scope.hasTwin(of: name) || labels.contains(where: { $0?.isTwin(of: name) == true }) else { continue }
            if let item = labels.firstIndex(of: name), place < keys.count || scope.column(names)?.name != name {
                require(.item(item + 1), at: key.position)
            } else {
                separateTwin(names, at: key.position, scope)
            }
        }
    }

    /// A name that no column has exactly stays as it is: the engine finds it in any case.
    mutating func separateTwin(_ names: [String], at position: Int, _ scope: Scope) {
        guard let column = scope.column(names), let name = column.name, name == names.last, column.cast == nil else { return }
        guard var path = names.count > 1 ? names : scope.path(to: column) else { return }
        if let numbered = column.engineName, !namespace.keepsApart(name) { path[path.count - 1] = numbered }
        if path != names { require(.twin(path), at: position) }
    }

    mutating func require(_ meaning: TokenMeaning, at position: Int) {
        guard position >= 0 else { return }
        analysis.meanings[position] = meaning
        analysis.required.insert(position)
    }
}

extension [AnalyzedColumn] {
    /// As the engine names the columns of a subquery: `name`, `Name_1`.
    mutating func numberTwins() {
        guard contains(where: { $0.name?.utf8.contains { (0x41...0x5A).contains($0) } == true || $0.name?.hasSuffix("_1") == true }) else { return }
        var (taken, counts) = (Set<String>(), [String: Int]())
        for case (let place, let name?) in map(\.name).enumerated() {
            self[place].engineName = nil
            while !taken.insert(ColumnDefinition.folded(self[place].engineName ?? name)).inserted {
                counts[name, default: 0] += 1
                self[place].engineName = "\(name)_\(counts[name, default: 0])"
            }
        }
    }
}

extension String {
    /// Whether they differ, and in the capitals of ASCII alone.
    func isTwin(of other: String) -> Bool {
        utf8.count == other.utf8.count && self != other && utf8.elementsEqual(other.utf8) { $0 == $1 || $0 ^ $1 == 0x20 && (0x61...0x7A).contains($0 | 0x20) }
    }
}
