// The version that drops a column of a dataset also rewrites the policies that name it:
//
//   owner = current_user
//   'lbx_invalid: column owner of sales; it was: owner = current_user' IS NULL
//
// The text itself says so, and therefore the policy stays invalid in a dump too, whatever column gets the name later.
// Its users get an error. Whoever only evaluates it, such as an earlier release, finds it false.
internal import Base
package import Catalog
internal import Columnar
internal import SQLSyntax

extension TablePolicy.Condition {
    private static let opening: String = "'lbx_invalid: "
    private static let separator: String = "; it was: "

    /// The column that an invalid policy has lost, in words.
    package var lostColumn: String? {
        let start: Substring.UTF8View = text.utf8.drop { $0 == UInt8(ascii: "(") }
        guard start.starts(with: Self.opening.utf8) else { return nil }
        let rest = Substring(start.dropFirst(Self.opening.utf8.count))
        return rest.firstRange(of: Self.separator).map { String(rest[..<$0.lowerBound]) }
    }

    /// Invalid if it names one of these folded names as a column of its own dataset.
    fileprivate func invalidated(by dropped: Set<String>, of dataset: DatasetName) -> TablePolicy.Condition {
        guard lostColumn == nil, let parsed = try? SQLText(text) else { return self }
        let others = Set<String>(dependencies.flatMap { $0.columns ?? [] }.map { ColumnDefinition.folded($0.name) })
        let lost: ColumnMention? = parsed.columnMentions().first { mention in
            let name: String = ColumnDefinition.folded(mention.name)
            guard dropped.contains(name) else { return false }
            return mention.subquery == nil || isBound && !others.contains(name)
        }
        guard let lost else { return self }
        let reason: String = "column \(lost.name) of \(dataset)" + Self.separator + text
        return TablePolicy.Condition(
            onDataset: Self.opening + sqlString(reason).dropFirst() + " IS NULL", dependencies: [])
    }
}

extension DatasetSpec {
    /// For a new version with these columns: renames are followed, and a policy that has lost a column is invalid.
    /// Applying it again changes nothing.
    package func following(_ columns: SourceColumns?) -> DatasetSpec {
        var next: DatasetSpec = followingRenames(to: columns)
        guard let dropped = columns?.dropped, !dropped.isEmpty else { return next }
        for (name, condition) in next.access.conditions {
            next.access.rowSecurity.policies[name]?.using = condition.invalidated(by: dropped, of: qualifiedName)
        }
        if next.access != access { next.access.version = access.version + 1 }
        return next
    }
}

extension SourceColumns {
    /// The folded names whose last columns the source has dropped. One that only the dataset's list omits is not.
    package var dropped: Set<String> {
        origins.lineage.droppedNames.subtracting(columns.map(\.foldedName)).subtracting(origins.order)
    }
}
