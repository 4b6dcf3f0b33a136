// Saved pages, queries and models are settings of the control store, so backups hold them and workers share them:
//
//   saved/{tenant}/{kind}/{name}  ->  {"name": …, "owner": …, "saved_at_ms": …, "content": …}
//
// Names in the key are hexadecimal UTF-8. The content is opaque text, except when a page is published.
public import Base
package import Catalog
package import ControlStore
internal import Platform

/// A tenant's saved items, as one of its users. All its users read them; the owner or an administrator changes one.
/// Every method blocks.
public struct SavedItems: Sendable {
    public enum Kind: String, Sendable { case page, query, model, publication }

    let store: any ControlStore
    let user: UserRecord

    package init(store: any ControlStore, user: UserRecord) { (self.store, self.user) = (store, user) }

    /// What the names of a tenant's settings begin with.
    public static func keyPrefix(_ tenant: String) -> String { "saved/\(WorkspaceName.hexadecimal(tenant))/" }

    /// In the order of their names.
    public func list(_ kind: Kind) throws(LeibrixError) -> [JSON] {
        let prefix = key(kind, "")
        return try load().filter { $0.key.hasPrefix(prefix) }.sorted { $0.key < $1.key }.map { $0.value }
    }

    public func find(_ kind: Kind, name: String) throws(LeibrixError) -> JSON? { try load()[key(kind, name)] }

    /// A model belongs to its relation's owner, whoever wrote it last. nil deletes it. Returns the effects on
    /// published pages.
    public func setModel(of relation: String, to content: String?, ownsRelation: Bool) throws(LeibrixError) -> [String]
    {
        guard ownsRelation || user.isAdministrator else {
            throw LeibrixError(
                .permissionDenied, "only the owner of \(relation) or an administrator may change its model",
                hint: "Ask one of them, or create a view of your own and give it a model.")
        }
        let (writes, effects): ([ControlWrite], [String]) = try publicationsFollowing(model: content, of: relation)
        if let content {
            _ = try save(.model, name: relation, content: content, replaces: true, with: writes)
        } else {
            try delete(.model, name: relation, with: writes)
        }
        return effects
    }

    /// Returns the item as `list` has it. Throws `duplicateObject` if the name is taken, unless it `replaces`.
    public func save(_ kind: Kind, name: String, content: String, replaces: Bool) throws(LeibrixError) -> JSON {
        try save(kind, name: name, content: content, replaces: replaces, with: [])
    }

    func save(_ kind: Kind, name: String, content: String, replaces: Bool, with writes: [ControlWrite])
        throws(LeibrixError) -> JSON
    {
        try WorkspaceName.check(name)
        var others = try load().filter { !$0.key.hasPrefix(key(.publication, "")) }
        let old = others.removeValue(forKey: key(kind, name))
        if let old {
            if kind != .model { try requireOwner(of: old) }
            guard replaces else {
                throw LeibrixError(
                    .duplicateObject, "a saved \(kind.rawValue) \"\(name)\" already exists",
                    hint: "Choose another name, or replace it.")
            }
        }
        try Self.checkLimits(adding: content, to: Array(others.values))
        let item: JSON = [
            "name": .string(name), "owner": old?["owner"] ?? JSON.string(user.name),
            "saved_at_ms": .integer(Clock.system.wallMicros() / 1_000), "content": .string(content),
        ]
        try store.commit([.put(.setting(name: key(kind, name), value: item.text()))] + writes)
        return item
    }

    public func delete(_ kind: Kind, name: String) throws(LeibrixError) { try delete(kind, name: name, with: []) }

    private func delete(_ kind: Kind, name: String, with writes: [ControlWrite]) throws(LeibrixError) {
        guard let item = try load()[key(kind, name)] else {
            throw LeibrixError(
                .undefinedObject, "there is no saved \(kind.rawValue) \"\(name)\"",
                hint: "Somebody may have deleted it already.")
        }
        if kind != .model { try requireOwner(of: item) }
        let kinds: [Kind] = kind == .page ? [.page, .publication] : [kind]
        try store.commit(kinds.map { ControlWrite.delete(.setting(key($0, name))) } + writes)
    }

    func key(_ kind: Kind, _ name: String) -> String {
        "\(Self.keyPrefix(user.tenant))\(kind.rawValue)/\(WorkspaceName.hexadecimal(name))"
    }

    func load() throws(LeibrixError) -> [String: JSON] {
        let prefix = Self.keyPrefix(user.tenant)
        var items: [String: JSON] = [:]
        let stored: ControlState = try store.load(
            ControlScope(tenant: user.tenant, settings: [prefix], hasEpochs: false))
        for (key, value) in stored.settings where key.hasPrefix(prefix) { items[key] = try JSON.parse(value) }
        return items
    }

    private func requireOwner(of item: JSON) throws(LeibrixError) {
        let (name, owner) = (item["name"]?.string ?? "", item["owner"]?.string ?? "")
        guard !user.isAdministrator, owner != user.name else { return }
        throw LeibrixError(
            .permissionDenied, "\"\(name)\" belongs to \(owner)",
            hint: "Only its owner or an administrator may change it. Save yours under another name.")
    }

    private static func checkLimits(adding content: String, to others: [JSON]) throws(LeibrixError) {
        let bytes = content.utf8.count
        guard bytes <= WorkspaceLimits.savedItemBytesMax else {
            throw LeibrixError(
                .limitExceeded, "a saved item is limited to \(WorkspaceLimits.savedItemBytesMax >> 10) KiB",
                hint: "Shorten it, or keep a long query as a view.")
        }
        let total = others.reduce(bytes) { $0 + ($1["content"]?.string?.utf8.count ?? 0) }
        guard others.count >= WorkspaceLimits.savedItemsMax || total > WorkspaceLimits.savedBytesMax else { return }
        throw LeibrixError(
            .limitExceeded,
            "a tenant is limited to \(WorkspaceLimits.savedItemsMax) saved items "
                + "of \(WorkspaceLimits.savedBytesMax >> 20) MiB in total",
            hint: "Delete those that are no longer needed.")
    }
}
