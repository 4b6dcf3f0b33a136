// A table's policy names the table's own columns, which may be renamed later, on a mirror even by its source. As with
// its other dependencies (PolicyText), the stored text stays, and is translated by attribute numbers when it is used.
package import Base
package import Catalog
package import SQLSyntax

/// The places where a condition names its own relation and that relation's columns.
package struct OwnNames {
    private let text: SQLText
    private let condition: TablePolicy.Condition

    package init(_ condition: TablePolicy.Condition) throws(LeibrixError) {
        (text, self.condition) = (try SQLText(condition.text), condition)
    }

    /// Keywords are among them: the caller knows the columns.
    package var mentions: [ColumnMention] {
        text.columnMentions().filter { mention in
            guard mention.relation == nil || mention.relation == condition.own.name else { return false }
            guard let subquery = mention.subquery else { return true }
            return mention.relation.map { !declares($0, in: subquery) } ?? !hasColumn(mention.name, in: subquery)
        }
    }

    /// The condition for the relation as it is now. nil if a column is gone, or a subquery hides the new name.
    func translated(_ catalog: TableCatalog) -> String? {
        let own = condition.own
        guard let id = own.id else { return condition.text }
        guard let table = catalog.asTable(id) else { return nil }
        let isMoved = (table.schema, table.name) != (own.schema, own.name)
        var edits = TextEdits(text)
        for mention in mentions {
            guard let number = own.columns?.first(where: { $0.name == mention.name })?.number else {
                let isWholeRow = mention.relation == nil && mention.subquery == nil && mention.name == own.name
                if isWholeRow { edits.replace(mention.range, sqlIdentifierIfNeeded(table.name)) }
                continue
            }
            guard let place = table.position(ofAttribute: number) else { return nil }
            let hasSchema = text.tokens(in: mention.range).count > 3
            let isRenamed = table.position(ofColumn: mention.name) != place
            guard isRenamed || hasSchema || isMoved && mention.relation != nil else { continue }
            if let subquery = mention.subquery, declares(table.name, in: subquery) { return nil }
            let qualifier = mention.subquery == nil ? "" : sqlIdentifierIfNeeded(table.name) + "."
            edits.replace(mention.range, qualifier + sqlIdentifierIfNeeded(table.columns[place].name))
        }
        return edits.sql
    }

    /// Whether a relation of the subquery goes by this name, and not by an alias.
    private func declares(_ name: String, in subquery: Range<Int>) -> Bool {
        let tokens = text.tokens(in: subquery)
        let pairs = zip(tokens, tokens.dropFirst())
        let qualifiers = Set(pairs.filter { $1.kind == .dot }.compactMap { text.name($0.0) })
        return pairs.contains { token, next in
            let hasAlias = text.isWord(next, "as") || text.name(next).map(qualifiers.contains) == true
            return text.name(token) == name && next.kind != .dot && !hasAlias
        }
    }

    /// Whether a relation or an alias of the subquery has this column.
    private func hasColumn(_ name: String, in subquery: Range<Int>) -> Bool {
        let tokens = text.tokens(in: subquery)
        let words = Set(tokens.compactMap(text.name))
        return zip(tokens, tokens.dropFirst()).contains { text.isWord($0, "as") && text.name($1) == name }
            || condition.dependencies.contains {
                words.contains($0.name) && $0.columns?.contains { $0.name == name } == true
            }
    }
}

extension TablePolicy.Condition {
    /// In the form that `PolicyText` translates further. nil where `OwnNames` cannot translate it.
    package func current(_ catalog: TableCatalog) -> TablePolicy.Condition? {
        guard let text = (try? OwnNames(self))?.translated(catalog) else { return nil }
        return TablePolicy.Condition(text, own: own, dependencies: dependencies)
    }

    /// With a missing dependency, a condition that cannot be planned: its users get an error, and never rows.
    package func enforced(
        named name: String, _ catalog: TableCatalog, _ directory: DatasetDirectory, inlining: SettingFunctions? = nil
    ) -> String {
        guard let policy = current(catalog) else {
            return PolicyText.failure(of: name, lacking: "a column of \(own.name)")
        }
        return PolicyText(policy, on: own.path, catalog, inlining: inlining).enforced(named: name, directory)
    }

    /// The first thing that it lacks, in words.
    package func loss(in catalog: TableCatalog, _ directory: DatasetDirectory) -> String? {
        guard let policy = current(catalog) else { return "a column of \(own.name)" }
        return PolicyText(policy, on: own.path, catalog).loss(in: directory)
    }

    fileprivate func shown(_ catalog: TableCatalog, _ directory: DatasetDirectory) -> TablePolicy.Condition {
        var shown = self
        shown.text = current(catalog).map { PolicyText($0, on: own.path, catalog).shown(directory) } ?? text
        return shown
    }
}

extension RowSecurity {
    /// For system tables: the conditions have the names of today.
    package func shown(_ catalog: TableCatalog, _ directory: DatasetDirectory) -> RowSecurity {
        var shown = self
        for (name, policy) in policies {
            shown.policies[name]?.using = policy.using?.shown(catalog, directory)
            shown.policies[name]?.check = policy.check?.shown(catalog, directory)
        }
        return shown
    }
}
