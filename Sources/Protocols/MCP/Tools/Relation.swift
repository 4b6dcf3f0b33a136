internal import Base
internal import ExploreSQL

/// A relation, with the columns that the caller may read and the keys among those.
struct Relation {
    struct Column {
        let name: String
        var type: String
        var isNotNull = false
        var comment: String?
    }

    struct Key {
        enum Kind: String {
            case primary = "p"
            case unique = "u"
            case foreign = "f"
        }

        let kind: Kind
        var columns: [String]
        var target: RelationName?
        var referenced: [String] = []
    }

    /// A foreign key, under the name that the paths of fields use.
    struct Join {
        let name: String
        let columns: [String]
        let target: RelationName
        let referenced: [String]
    }

    let name: RelationName
    /// Its kind, comment and row security.
    var row: JSON = .null
    var columns: [Column]
    var keys: [Key] = []

    /// `customer_id` gives `customer`. Models spell their fields so, by the rule of `joinName` in the console's keys.ts.
    var joins: [Join] {
        var joins: [Join] = []
        for key in keys {
            guard let target = key.target else { continue }
            let first: String = key.columns[0]
            var stem: Substring = first[...]
            if let suffix = ["id", "key", "code"].first(where: first.lowercased().hasSuffix) {
                stem.removeLast(suffix.count)
                while let last = stem.last, " _-".contains(last) { stem.removeLast() }
            }
            let prefix: Int = stem.prefix { $0.isASCII && $0.isLowercase }.count
            if (1...2).contains(prefix), stem.count > prefix + 1, stem.dropFirst(prefix).first == "_" {
                stem.removeFirst(prefix + 1)
            }
            let isTelling: Bool = key.columns.count == 1 && stem.count > 1 && !first.hasSuffix("key")
            var name = String((isTelling ? String(stem) : target.name).map { $0 == "." ? "_" : $0 })
            while joins.contains(where: { $0.name.lowercased() == name.lowercased() }) { name += "_" }
            joins.append(Join(name: name, columns: key.columns, target: target, referenced: key.referenced))
        }
        return joins
    }
}

extension Relation {
    /// From the rows of `RelationCatalog`'s statements. `keyColumns` has one for each column of each key, in order.
    init(_ name: RelationName, row: JSON, columns: [JSON], keyColumns: [JSON]) {
        let readable: [Column] = columns.map {
            Column(
                name: $0["name"]?.string ?? "", type: $0["type"]?.string ?? "", isNotNull: $0["not_null"] == true,
                comment: $0["comment"]?.string)
        }
        var keys: [Key] = []
        for (index, item) in keyColumns.enumerated() {
            guard let kind = item["kind"]?.string.flatMap({ Key.Kind(rawValue: $0) }) else { continue }
            if keys.isEmpty || keyColumns[index - 1]["key"] != item["key"] {
                let schema: String = item["target_schema"]?.string ?? ""
                let target: RelationName? = item["target"]?.string.map { RelationName(schema: schema, name: $0) }
                keys.append(Key(kind: kind, columns: [], target: target))
            }
            keys[keys.count - 1].columns.append(item["name"]?.string ?? "")
            if let referenced = item["referenced"]?.string { keys[keys.count - 1].referenced.append(referenced) }
        }
        let names = Set(readable.map(\.name))
        self.init(name: name, row: row, columns: readable, keys: keys.filter { names.isSuperset(of: $0.columns) })
    }
}

extension RelationName {
    /// As a query would spell it.
    var shown: String {
        (schema == "public" ? [name] : [schema, name]).map(sqlIdentifierIfNeeded).joined(separator: ".")
    }
}
