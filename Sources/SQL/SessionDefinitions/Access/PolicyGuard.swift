// Keeps statements from breaking row policies. CASCADE drops no policy: that could show users more rows, and whoever owns
// a table need not be an administrator.
package import Base
package import Catalog
internal import Columnar
internal import SQLSyntax
package import SessionCore
internal import StreamHost

package struct PolicyGuard: StatementWork {
    private struct Entry {
        let secured: SecuredRelation
        let name: String
        /// A policy has an entry for each of its conditions.
        let condition: TablePolicy.Condition

        var relation: DatasetName { secured.name }
        var dependencies: [PolicyDependency] { condition.dependencies + (secured.isDataset ? [] : [condition.own]) }

        func text(_ catalog: TableCatalog) -> PolicyText { PolicyText(condition, on: relation, catalog) }

        func refusal(_ action: String, _ what: String) -> LeibrixError {
            LeibrixError(
                .objectInUse, "cannot \(action) \(what) because a policy depends on it",
                detail: "policy \(name) on \(secured.title) depends on \(what)",
                hint: "\(secured.isDataset ? "An administrator" : "Its owner") must ALTER or DROP the policy first. "
                    + "CASCADE does not drop policies.",
                sqlState: "2BP01")
        }
    }

    let context: StatementContext

    package init(context: StatementContext) { self.context = context }

    /// With what the transaction has changed.
    private var entries: [Entry] {
        let datasets: [SecuredRelation] = context.datasetDirectory.all.map {
            SecuredRelation(dataset: $0.spec.qualifiedName, $0.spec.access.rowSecurity)
        }
        let others = SecuredRelation.all(context.tableCatalog) { context.server.streams?.object($0) }.filter {
            $0.id != nil || !$0.owner.isEmpty && context.work.views.dropped[$0.name.name] == nil
        }
        return (datasets + others).flatMap { relation in
            relation.security.policies.sorted { $0.key < $1.key }.flatMap { name, policy in
                policy.conditions.map { Entry(secured: relation, name: name, condition: $0) }
            }
        }
    }

    /// After each definition, whatever its kind and whatever it has cascaded to. The error rolls it back.
    func requireIntact(since before: TableCatalog) throws(LeibrixError) {
        let after = context.tableCatalog
        for entry in entries {
            for dependency in entry.dependencies where entry.text(before).loss(of: dependency) == nil {
                if let lost = entry.text(after).loss(of: dependency) {
                    let isRenamed = dependency.id.flatMap(after.function) != nil
                    throw entry.refusal(isRenamed ? "rename" : "drop", lost)
                }
                guard let id = dependency.id else { continue }
                for column in dependency.columns ?? [] {
                    let types = [before, after].map { catalog in
                        catalog.policyColumns(id)?.first { $0.attributeNumber == column.number }?.type
                    }
                    guard types[0] != types[1] else { continue }
                    throw entry.refusal("change the type of", "column \(column.name) of \(dependency.title)")
                }
                // A new overload could be the better match for the policy's call.
                guard !context.user.isAdministrator, let name = after.function(id)?.name.lowercased() else { continue }
                let others = [before, after].map { catalog in
                    catalog.functions.count { $0.id != id && !$0.isNamesake && $0.name.lowercased() == name }
                }
                if others[1] > others[0] { throw entry.refusal("overload", dependency.title) }
            }
            if entry.condition.current(after) == nil, entry.condition.current(before) != nil {
                throw entry.refusal("rename", entry.condition.own.title)
            }
        }
    }

    /// Whether a policy that the user cannot change calls the function, also through other functions and views.
    func isCalledByOthersPolicy(_ function: FunctionDefinition) -> Bool {
        entries.contains { entry in
            (entry.secured.isDataset || !context.privileges.owns(entry.secured.owner))
                && context.tableCatalog.reaches([function.name], from: entry.text(context.tableCatalog).shown(.empty))
        }
    }

    /// Before a drop that takes streams or datasets along, which no rollback brings back. The policies of what is
    /// dropped, and of all in `schemas`, go with it.
    func refuse(dropOf ids: [TableID], schemas: Set<String> = []) throws(LeibrixError) {
        let entries = entries.filter { !schemas.contains($0.relation.schema) }
        guard !entries.isEmpty else { return }
        let catalog = context.tableCatalog
        var (gone, open) = (Set(ids), ids)
        while let id = open.popLast() {
            open += catalog.views.filter { $0.reads.contains(id) && gone.insert($0.id).inserted }.map(\.id)
        }
        for entry in entries where entry.condition.own.id.map(gone.contains) != true {
            let lost = entry.dependencies.first { dependency in
                guard let id = dependency.id else { return false }
                let schema = catalog.function(id)?.schema ?? catalog.type(id)?.schema
                return gone.contains(id) || schema.map(schemas.contains) == true
            }
            if let lost { throw entry.refusal("drop", lost.title) }
            if let dataset = datasets(readBy: entry).first(where: { schemas.contains($0.schema) }) {
                throw entry.refusal("drop", "dataset \(dataset)")
            }
        }
    }

    package func refuse(dropOf dataset: DatasetName) throws(LeibrixError) {
        let reader = entries.first { $0.relation != dataset && datasets(readBy: $0).contains(dataset) }
        if let reader { throw reader.refusal("drop", "dataset \(dataset)") }
    }

    func refuse(dropOfStreams names: [String]) throws(LeibrixError) {
        for entry in entries where entry.condition.own.kind != .stream || !names.contains(entry.relation.name) {
            guard let lost = entry.dependencies.first(where: { $0.kind == .stream && names.contains($0.name) }) else {
                continue
            }
            throw entry.refusal("drop", lost.title)
        }
    }

    /// Also those behind views, which know datasets by name.
    private func datasets(readBy entry: Entry) -> [DatasetName] {
        guard !entry.dependencies.isEmpty, let text = try? SQLText(entry.text(context.tableCatalog).shown(.empty))
        else {
            return []
        }
        return RelationResolver(context).datasets(readBy: text).map(\.qualifiedName)
    }

    /// What to store once a dataset has its new name. Until then the policies that name it refuse their readers.
    package func changes(renaming old: DatasetName, to new: DatasetName) throws(LeibrixError) -> [AccessChange] {
        var changes: [AccessChange] = []
        for entry in entries {
            var condition: TablePolicy.Condition = entry.condition
            let isOwn = entry.secured.isDataset && entry.relation == old
            if isOwn { condition.text = try requalified(entry, as: new) }
            for (place, dependency) in entry.condition.dependencies.enumerated()
            where dependency.kind == .dataset && dependency.path.key.lowercased() == old.key.lowercased() {
                condition.text = try SQLText(condition.text).renaming(
                    (dependency.schema, dependency.name), to: (new.schema, new.name), isInPath: false)
                condition.dependencies[place].schema = new.schema
                condition.dependencies[place].name = new.name
            }
            guard condition != entry.condition else { continue }
            // A rename is stored at once, and the tables' catalog only with the commit.
            guard entry.secured.isDataset else { throw entry.refusal("rename", "dataset \(old)") }
            let (name, before, after) = (entry.name, entry.condition, condition)
            changes.append(
                AccessChange(dataset: isOwn ? new.key : entry.relation.key) { access in
                    guard access.conditions[name]?.text == before.text else { return }
                    access.rowSecurity.policies[name]?.using = after
                })
        }
        return changes
    }

    /// A condition with its own dataset's new name before columns.
    private func requalified(_ entry: Entry, as new: DatasetName) throws(LeibrixError) -> String {
        let (text, old) = (try SQLText(entry.condition.text), entry.relation)
        let mentions = text.columnMentions().filter { $0.relation?.lowercased() == old.name.lowercased() }
        guard !mentions.isEmpty else { return entry.condition.text }
        let names = [old.name.lowercased(), new.name.lowercased()]
        let isAmbiguous = text.tokens.indices.contains { place in
            names.contains(text.name(text.tokens[place])?.lowercased() ?? "") && text.token(at: place + 1).kind != .dot
        }
        guard !isAmbiguous else { throw entry.refusal("rename", "dataset \(old)") }
        var edits = TextEdits(text)
        for mention in mentions {
            edits.replace(
                mention.range.lowerBound..<mention.nameRange.lowerBound, sqlIdentifierIfNeeded(new.name) + ".")
        }
        return edits.sql
    }
}
