// Which rows a partition has, as a condition over the columns of its table. Every condition is true or false, never unknown, so that it can be negated.
internal import Base
package import Catalog
internal import Columnar

package struct PartitionText {
    package let catalog: TableCatalog
    /// The table that has the rows, as it is or as it will be.
    package let table: TableDefinition

    package init(catalog: TableCatalog, table: TableDefinition) {
        (self.catalog, self.table) = (catalog, table)
    }

    /// The rows of a partition, and so of all that it is a part of.
    package func rows(of partition: PartitionDefinition) -> String {
        let own = condition(partition)
        guard let outer = catalog.view(partition.parent)?.partition else { return own }
        return "(\(rows(of: outer))) AND (\(own))"
    }

    /// What a row must be to have a partition below `parent`; nil where every row has one.
    package func membership(of parent: TableID) -> String? {
        var ways: [String] = []
        var leavesSome = false
        var hasRest = false
        for partition in catalog.partitions(of: parent).compactMap({ view in view.partition.map { (view.id, $0) } }) {
            let inner = partition.1.partitioning == nil ? nil : membership(of: partition.0)
            leavesSome = leavesSome || inner != nil
            hasRest = hasRest || partition.1.bound == .rest
            ways.append(inner.map { "(\(condition(partition.1))) AND (\($0))" } ?? condition(partition.1))
        }
        if hasRest, !leavesSome { return nil }
        return ways.isEmpty ? "false" : ways.map { "(\($0))" }.joined(separator: " OR ")
    }

    /// Of the rows of its parent.
    func condition(_ partition: PartitionDefinition) -> String {
        let names = keys(of: partition.parent).map(\.sql)
        let types = keys(of: partition.parent).map { "\($0.type)" }
        func value(_ sql: String, _ place: Int) -> String { "CAST(\(sql) AS \(types[place]))" }
        switch partition.bound {
        case .range(let from, let to):
            let known = names.map { "\($0) IS NOT NULL" }
            return
                (known
                + [
                    Self.compared(names, from, ">", last: ">=", first: "MINVALUE", value), Self.compared(names, to, "<", last: "<", first: "MAXVALUE", value),
                ].filter { $0 != "true" }).joined(separator: " AND ")
        case .list(let values):
            guard let name = names.first else { return "false" }
            let known = values.filter { $0 != "NULL" }.map { value($0, 0) }
            let among = known.isEmpty ? [] : ["\(name) IS NOT NULL AND \(name) IN (\(known.joined(separator: ", ")))"]
            return (among + (known.count < values.count ? ["\(name) IS NULL"] : [])).joined(separator: " OR ")
        case .hash(let modulus, let remainder): return "hash(\(names.joined(separator: ", "))) % \(modulus) = \(remainder)"
        case .rest:
            let others = catalog.partitions(of: partition.parent).compactMap(\.partition).filter { $0.bound != .rest }
            return others.isEmpty ? "true" : "NOT (\(others.map { "(\(condition($0)))" }.joined(separator: " OR ")))"
        }
    }

    package func keys(of parent: TableID) -> [Partitioning.Key] {
        (parent == table.id ? table.partitioning : catalog.partitioning(of: parent))?.keys(of: table, quoted: sqlIdentifier) ?? []
    }

    /// tableoid: the number of the undivided partition below `parent` that has a row.
    package func number(below parent: TableID) -> String {
        let ways = catalog.partitions(of: parent).compactMap { view in view.partition.map { " WHEN \(condition($0)) THEN \(number(below: view.id))" } }
        return ways.isEmpty ? String(parent.rawValue) : "CASE\(ways.joined()) END"
    }

    /// (a, b) > (1, 2), column by column: a > 1, or a = 1 and b > 2. `first` lies before every value, or behind every one.
    static func compared(
        _ names: [String], _ bound: [String], _ operation: String, last: String, first: String, _ value: (String, Int) -> String
    ) -> String {
        var text = "true"
        for place in names.indices.reversed() {
            if bound[place] == first {
                text = "true"
            } else if bound[place] == "MINVALUE" || bound[place] == "MAXVALUE" {
                text = "false"
            } else if place == names.count - 1 {
                text = "\(names[place]) \(last) \(value(bound[place], place))"
            } else {
                let value = value(bound[place], place)
                text = "(\(names[place]) \(operation) \(value) OR \(names[place]) = \(value) AND \(text))"
            }
        }
        return text
    }
}
