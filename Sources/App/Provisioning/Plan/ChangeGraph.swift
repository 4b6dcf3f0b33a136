internal import Base
internal import Catalog
internal import Definitions
internal import SQLSyntax
internal import SessionBasics

/// A tenant's changes, with what each one entails for other objects.
struct ChangeGraph {
    let server: [DefinitionKey: Definition]
    let target: Target
    var changes: [DefinitionKey: Change]
    var before: Dependencies
    var after: Dependencies

    init(server: [DefinitionKey: Definition], target: Target, changes: [DefinitionKey: Change]) {
        (self.server, self.target, self.changes) = (server, target, changes)
        (before, after) = (Dependencies(server), Dependencies(target.objects))
    }

    /// What reads an object that is dropped and created again must be so too.
    mutating func spreadRemovals() throws(LeibrixError) {
        var open: [DefinitionKey] = changes.values.filter { $0.removes || $0.revision.action == .restart }.map(\.key)
            .sorted()
        guard !open.isEmpty else { return }
        var readers: [DefinitionKey: [Definition]] = [:]
        for object in server.values.sorted(by: { $0.key < $1.key }) {
            for used in before.of(object.key) where Self.isBound(object, to: used) {
                readers[used, default: []].append(object)
            }
        }
        var wanted = Dependencies(server.merging(target.objects) { $1 })
        // Objects that must be gone before another is created again cannot wait until their readers are replaced.
        var early: Set<DefinitionKey> = []
        while let key = open.popLast() {
            guard let cause = changes[key] else { continue }
            for old in readers[key] ?? [] {
                if let change = changes[old.key], change.removes {
                    let isEarly: Bool = change.new == nil && (cause.removes && cause.new != nil || early.contains(key))
                    if isEarly, early.insert(old.key).inserted { open.append(old.key) }
                    continue
                }
                guard let new = target.objects[old.key], cause.removes || old.parent != key else { continue }
                let isLeft: Bool = cause.new == nil && !wanted.of(old.key).contains(key)
                if isLeft, !early.contains(key) { continue }
                guard cause.new != nil || isLeft, target.created.contains(old.key) else {
                    throw LeibrixError(
                        .configuration, "\(cause.title) has to be dropped, but \(old.title) depends on it",
                        hint: "The files must have both, or neither with --prune.")
                }
                changes[old.key] = Change(old: old, new: new, of: new, Revision(.recreate))
                open.append(old.key)
            }
        }
    }

    /// Whether the server refuses to drop `used`, or breaks the object by it.
    private static func isBound(_ object: Definition, to used: DefinitionKey) -> Bool {
        switch object.kind {
        case .dataset, .mirror: used.family == .catalog
        case .view, .policy, .index, .rollup: used.family != .schema
        default: object.kind.isStreaming && used.family != .schema
        }
    }

    /// Also removes the changes that turn out to have none.
    mutating func writeStatements() throws(LeibrixError) {
        let defaults: [Definition] = server.values.filter { $0.kind == .defaults }
        let getPolicies = Set(
            changes.values.filter { $0.key.family == .policy && $0.revision != .unchanged }.compactMap(\.new?.parent))
        for var change in Array(changes.values) {
            if change.removes, let old = change.old, old.parent.flatMap({ changes[$0] })?.removes != true {
                change.drop = [old.dropStatement]
            }
            if let new = change.new {
                let isNew: Bool = [.create, .recreate].contains(change.revision.action)
                change.put = try isNew ? creation(of: new, under: defaults) : revision(change.revision, of: new)
                var old: Definition = isNew ? Self.created(new, under: defaults) : change.old ?? new.bare
                // A dataset's new policy may turn row security on.
                let isUnknown: Bool =
                    new.kind == .dataset && getPolicies.contains(new.key) && new.isRowSecurityEnabled == false
                old.isRowSecurityEnabled = isUnknown ? nil : old.isRowSecurityEnabled ?? false
                old.isRowSecurityForced = old.isRowSecurityForced ?? false
                if !isNew { try Self.requireReachable(new, from: old) }
                change.attach = new.attachments(after: old)
                try change.postponeForeignKeys()
                if new.kind.isStreaming, !isNew {
                    // No transaction takes them, so they come before the changes that may show more.
                    change.drop = change.attach.filter { $0.hasPrefix("REVOKE ") }
                    change.attach.removeAll { $0.hasPrefix("REVOKE ") }
                }
            }
            change.discardsState = (change.removes || change.revision.action == .restart) && holdsState(change.key)
            let isEmpty: Bool = !change.removes && (change.drop + change.put + change.attach).isEmpty
            changes[change.key] = isEmpty ? nil : change
        }
    }

    private func revision(_ revision: Revision, of new: Definition) throws(LeibrixError) -> [String] {
        guard revision.replaces, let first = new.statements.first else { return revision.statements }
        return revision.statements + [try SQLText(first).creating(orReplace: true)] + new.statements.dropFirst()
    }

    /// An object of the files has their grants alone, so it loses at once what default privileges give it.
    private func creation(of new: Definition, under defaults: [Definition]) throws(LeibrixError) -> [String] {
        let start: Definition = Self.created(new, under: defaults)
        var given: Definition = start
        given.grants.formUnion(Self.defaultGrants(of: new, defaults))
        if new.isOpenDataset { given.grants.insert(Grant("SELECT", to: PrivilegeGrant.everybody)) }
        return new.statements + start.attachments(after: given)
    }

    /// The object after its `creation`.
    private static func created(_ new: Definition, under defaults: [Definition]) -> Definition {
        var start: Definition = new.bare
        if new.key.family == .function, defaults.contains(where: { $0.key.detail == "FUNCTIONS" }) { start.grants = [] }
        return start
    }

    /// At most; whose they are does not matter, since revoking more does no harm.
    private static func defaultGrants(of new: Definition, _ defaults: [Definition]) -> Set<Grant> {
        guard new.key.isReadable, new.kind != .sink, new.exceptions.isEmpty else { return [] }
        let detail: String = new.key.family == .function ? "FUNCTIONS" : "TABLES"
        let grants = defaults.filter { $0.key.detail == detail && ["", new.key.schema].contains($0.key.schema) }
            .flatMap(\.grants)
        return new.bare.grants.union(grants.filter { new.kind != .dataset || $0.privilege == "SELECT" && !$0.isOption })
    }

    /// Only CREATE DATASET gives PUBLIC a grant that can have exceptions, and none of them can be taken back.
    private static func requireReachable(_ new: Definition, from old: Definition) throws(LeibrixError) {
        let isOpen: Bool = old.grants.contains(Grant("SELECT", to: PrivilegeGrant.everybody))
        guard !new.exceptions.isEmpty, !isOpen || !new.exceptions.isSuperset(of: old.exceptions) else { return }
        throw LeibrixError(
            .configuration,
            "\(new.title) cannot become open to all but \(new.exceptions.sorted().joined(separator: ", "))",
            hint: "Remove private = false and the REVOKE, and grant it to its readers.")
    }

    /// Decides which new versions of datasets commit with the rights. Any other version loads first, beside the old
    /// one: its readers keep all that they had, so meanwhile nobody sees more than afterwards.
    mutating func placeReloads(by report: AccessReport) {
        for key in changes.keys.sorted() where changes[key]?.revision.action == .reload {
            // Outside a transaction its DROP CONSTRAINT would stay if the new version failed.
            if changes[key]?.revision.statements.isEmpty == false {
                changes[key]?.interruptsServing = true
                continue
            }
            guard !report.narrowed.isEmpty else { continue }
            // A catalog's change would be committed before the load, and may give its other datasets other rows.
            let changesCatalog: Bool = after.of(key).contains { $0.family == .catalog && changes[$0]?.old != nil }
            changes[key]?.interruptsServing =
                changesCatalog || !report.readers.of(key).isDisjoint(with: report.narrowed)
        }
    }

    /// The datasets that must have loaded before the object's statement can be bound. Only streams need that.
    mutating func loadsNeeded(by change: Change) -> [DefinitionKey] {
        guard change.new?.kind.isStreaming == true, !change.put.isEmpty else { return [] }
        var (open, seen): ([DefinitionKey], Set<DefinitionKey>) = ([change.key], [change.key])
        var datasets: [DefinitionKey] = []
        while let key = open.popLast() {
            for used in after.of(key) where seen.insert(used).inserted {
                let kind: Definition.Kind? = target.objects[used]?.kind
                if kind == .dataset { datasets.append(used) }
                if kind == .view || used.family == .function { open.append(used) }
            }
        }
        return datasets.sorted()
    }

    /// A materialized view does if its rows come from a source.
    private mutating func holdsState(_ key: DefinitionKey, depth: Int = 0) -> Bool {
        guard let kind = server[key]?.kind, depth < server.count else { return false }
        guard kind == .materializedView else { return [.tenant, .source, .stream, .sink].contains(kind) }
        return before.of(key).contains { holdsState($0, depth: depth + 1) }
    }
}

extension Definition {
    /// Whether its statement has private = false.
    var isOpenDataset: Bool {
        guard kind == .dataset else { return false }
        switch parsed?.statement {
        case .administration(.createDataset(let create)), .administration(.dataset(.replace(let create))):
            return create.isOpen
        default: return false
        }
    }

    /// Of a catalog.
    var mayHaveHadMirrors: Bool {
        guard case .administration(.createCatalog(_, _, let options))? = parsed?.statement else { return true }
        guard case .string(let type)? = options.first(where: { $0.name.name == "type" })?.value else { return true }
        return [.postgres, .mysql].contains(CatalogType(rawValue: type))
    }

    /// Of a dataset.
    var hasPrimaryKey: Bool {
        guard case .administration(.createDataset(let create))? = parsed?.statement else { return false }
        return create.keys.contains { if case .primaryKey = $0.kind { true } else { false } }
    }
}

extension CreateDataset {
    var isOpen: Bool {
        var reader = try? OptionReader(options.map(\.spec), subject: "dataset")
        return (try? reader?.boolean("private")) == false
    }
}
