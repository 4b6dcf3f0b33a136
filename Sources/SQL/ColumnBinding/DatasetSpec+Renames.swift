// A dataset's grants, policies, keys, indexes and comments are in the record of its version, so the commit that renames
// a column rewrites them.
// Only a name that has gone is rewritten, and only to one that no other column has had. A statement that still reads the
// old version then fails, and never finds another column by the new name.
internal import Base
package import Catalog
internal import SQLSyntax

extension DatasetSpec {
    /// With the names that its columns have among `columns`. Applying it again changes nothing.
    func followingRenames(to columns: SourceColumns?) -> DatasetSpec {
        guard let columns, case let renames = columns.renames, !renames.isEmpty else { return self }
        var next: DatasetSpec = self
        for grant in access.explicitGrants {
            guard let names = grant.columns.names, names.contains(where: { renames[$0] != nil }) else { continue }
            let current: Set<String> = Set(names.map { renames[$0].map(ColumnDefinition.folded) ?? $0 })
            next.access.setColumns(.only(current), grantedTo: grant.grantee)
        }
        for (name, condition) in access.conditions {
            next.access.rowSecurity.policies[name]?.using?.text = renaming(renames, in: condition.text)
        }
        func current(_ name: String) -> String { renames[ColumnDefinition.folded(name)] ?? name }
        for (place, key) in constraints.enumerated() {
            next.constraints[place].columns = key.columns.map(current)
            guard key.referencedTable == [qualifiedName.schema, qualifiedName.name] else { continue }
            next.constraints[place].referencedColumns = key.referencedColumns.map(current)
        }
        next.indexes = indexes.mapValues(current)
        next.comments = Dictionary(comments.map { (current($0), $1) }) { first, _ in first }
        if next.access != access { next.access.version += 1 }
        return next
    }

    /// A name in a subquery stays unless the dataset's stands before it, since it may be another relation's column.
    private func renaming(_ renames: [String: String], in condition: String) -> String {
        guard let text = try? SQLText(condition) else { return condition }
        let own: String = qualifiedName.folded.name
        let isShadowed: Bool = text.tokens.indices.contains {
            text.name(text.tokens[$0]).map(ColumnDefinition.folded) == own && text.token(at: $0 + 1).kind != .dot
        }
        var edits = TextEdits(text)
        for mention in text.columnMentions() {
            guard let new = renames[ColumnDefinition.folded(mention.name)] else { continue }
            let isOwn: Bool =
                mention.relation.map { ColumnDefinition.folded($0) == own && !isShadowed } ?? (mention.subquery == nil)
            if isOwn { edits.replace(mention.nameRange, sqlIdentifierIfNeeded(new)) }
        }
        return edits.sql
    }
}

extension SourceColumns {
    /// By the folded names that have gone: what their last columns are called now, if no other column was called so.
    package var renames: [String: String] {
        let (lineage, present): (ColumnLineage, Set<String>) = (origins.lineage, Set(columns.map(\.foldedName)))
        var renames: [String: String] = [:]
        for column in columns where !lineage.isReused(column.name) {
            for former in lineage.formerNames(of: column.name) where !present.contains(former) {
                renames[former] = column.name
            }
        }
        return renames
    }
}

extension DatasetRecord {
    /// `SourceColumns.renames` of the columns that statements read here.
    package var renames: [String: String] {
        var known = SourceColumns(
            columns.isEmpty ? spec.checkedColumns?.columns ?? knownColumns : columns, origins: origins)
        known.origins.lineage = lineage
        return known.renames
    }
}
