internal import Base
internal import Catalog
package import Definitions
internal import SQLSyntax

package struct PlanOptions: Sendable {
    /// Drops what the files do not have.
    package var prunes: Bool = false
    /// What the files do not have in these schemas is somebody else's.
    package var ignoredSchemas: Set<String> = []

    package init() {}
}

/// What a tenant is to have: its files' objects, and what stays of the server's.
package struct Target: Sendable {
    private(set) var objects: [DefinitionKey: Definition]
    /// What stays only because nothing is pruned.
    private(set) var kept: [String] = []
    /// The objects that the files create, and whose statements only the server can compare.
    package private(set) var unsettled: [Definition] = []
    /// Those whose statements can be run again. The server's own texts lack their secrets.
    private(set) var created: Set<DefinitionKey> = []
    private let withoutTenant: Bool

    /// `withoutTenant`: the tenant has no folder, so pruning drops the tenant itself.
    package init(
        files: TenantConfiguration, server: TenantConfiguration, _ options: PlanOptions, withoutTenant: Bool = false
    ) {
        (objects, self.withoutTenant) = (files.objects, withoutTenant)
        for object in files.objects.values where !object.statements.isEmpty {
            created.insert(object.key)
            let isSame: Bool = server.objects[object.key]?.statements == object.statements
            if !isSame { unsettled.append(object) }
        }
        let extras: [Definition] = server.objects.values.filter { files.objects[$0.key] == nil }
        let schemas = Set(
            (files.objects.keys + extras.filter { $0.statements.isEmpty && $0.kind != .defaults }.map(\.key)).map(
                \.schema))
        for extra in extras.sorted(by: { $0.key < $1.key }) { settle(extra, options, usedSchemas: schemas) }
        for key in files.objects.keys.sorted() {
            if let old = server.objects[key] { complete(key, from: old, options) }
        }
        unsettled.sort { $0.key < $1.key }
    }

    /// An object of the server that no file names.
    private mutating func settle(_ extra: Definition, _ options: PlanOptions, usedSchemas: Set<String>) {
        let schema: String = extra.kind == .schema ? extra.key.name : (extra.parent ?? extra.key).schema
        let isPermanent: Bool =
            extra.statements.isEmpty || extra.kind == .tenant && !withoutTenant
            || extra.kind == .schema && usedSchemas.contains(schema)
        var reset: Definition = extra
        (reset.grants, reset.settings) = (Definition(extra.kind, extra.key).grants, [:])
        reset.isRowSecurityEnabled = extra.isRowSecurityEnabled.map { _ in false }
        reset.isRowSecurityForced = extra.isRowSecurityForced.map { _ in false }
        let hasOptions: Bool =
            extra.key == DefinitionKey(.tenant, name: TenantRecord.defaultName) && !extra.statements.isEmpty
        if options.ignoredSchemas.contains(schema) || isPermanent && reset == extra && !hasOptions {
            objects[extra.key] = extra
        } else if !options.prunes {
            objects[extra.key] = extra
            kept.append(
                isPermanent && extra.kind != .defaults ? "the rights and options of \(extra.title)" : extra.title)
        } else if isPermanent {
            // Any statement that sets nothing stands for the default tenant without options.
            if hasOptions { reset.statements = ["ALTER TENANT \"default\" SET (queue = NULL)"] }
            if hasOptions { unsettled.append(reset) }
            objects[extra.key] = reset
        }
    }

    /// Fills in what the files leave open.
    private mutating func complete(_ key: DefinitionKey, from old: Definition, _ options: PlanOptions) {
        guard var object = objects[key] else { return }
        let owner: Definition? = old.owner.flatMap { objects[DefinitionKey(.role, name: $0)] }
        // A mirror has its source's comments.
        if object.statements.isEmpty || object.kind == .mirror { object.comments.merge(old.comments) { own, _ in own } }
        if object.statements.isEmpty { (object.statements, object.attributes) = (old.statements, old.attributes) }
        if !created.contains(key) || owner?.attributes.isAdmin == true { object.owner = object.owner ?? old.owner }
        // Turning row security off shows more rows, so it is pruning.
        for flag in [\Definition.isRowSecurityEnabled, \.isRowSecurityForced] {
            guard object[keyPath: flag] == nil, old[keyPath: flag] == true else { continue }
            object[keyPath: flag] = !options.prunes
            if !options.prunes { kept.append("the row security of \(old.title)") }
        }
        objects[key] = object
    }
}
