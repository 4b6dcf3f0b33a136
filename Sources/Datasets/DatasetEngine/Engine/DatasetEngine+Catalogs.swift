public import Base
public import Catalog
internal import DuckDBKit
internal import Platform

extension DatasetEngine {
    /// Makes a catalog and asks its source once, so that a wrong address is told now. Throws `duplicateObject`,
    /// `invalidOption`, `sourceUnavailable`. Here and below, `check` is polled while a source is waited for, and ends
    /// the call by throwing.
    public func createCatalog(
        tenant: String, name: String, options: [SpecOption], in draft: DefinitionDraft? = nil,
        check: @escaping @Sendable () throws(LeibrixError) -> Void = {}
    ) async throws(LeibrixError) {
        let spec = try CatalogSpec.make(tenant: tenant, name: name, options: options).withURLStyle(replacing: nil)
        guard catalog(spec.key, in: draft) == nil else { throw Self.duplicate(catalog: name) }
        _ = try await loader.call(check: check) { [loader] (call) throws(LeibrixError) in
            try loader.tables(spec, isProbe: true, call)
        }
        try await stage(.putCatalog(spec, replacing: nil), of: tenant, in: draft)
    }

    static func duplicate(catalog name: String) -> LeibrixError {
        LeibrixError(.duplicateObject, "catalog \"\(name)\" already exists", hint: "DROP CATALOG takes it away.")
    }

    /// Changes options, or with `replacesAll` has these alone, once the source has answered with them. Datasets keep
    /// their epochs. Throws `undefinedCatalog`, `invalidOption`, `sourceUnavailable`.
    public func alterCatalog(
        tenant: String, name: String, options: [SpecOption], replacesAll: Bool, in draft: DefinitionDraft? = nil,
        check: @escaping @Sendable () throws(LeibrixError) -> Void = {}
    ) async throws(LeibrixError) {
        let old = try requireCatalog(TenantName(tenant, name), in: draft)
        let given =
            try replacesAll ? CatalogSpec.make(tenant: tenant, name: name, options: options) : old.altered(by: options)
        let spec = given.withURLStyle(replacing: old)
        guard spec.type == old.type else {
            throw LeibrixError(
                .invalidOption, "the type of catalog \"\(name)\" cannot be changed",
                hint: "Create another catalog, and move datasets to it with CREATE OR REPLACE DATASET.")
        }
        _ = try await loader.call(check: check) { [loader] (call) throws(LeibrixError) in
            // Loaders keep connections and tokens: none may answer with the old ones, or keep rejected ones.
            loader.forget(tenant: tenant)
            defer { loader.forget(tenant: tenant) }
            return try loader.tables(spec, isProbe: true, call)
        }
        try await stage(.putCatalog(spec, replacing: old), of: tenant, in: draft)
    }

    /// Throws `undefinedCatalog`, and `objectInUse` while datasets come from it.
    public func dropCatalog(tenant: String, name: String, in draft: DefinitionDraft? = nil) async throws(LeibrixError) {
        try await stage(.dropCatalog(TenantName(tenant, name)), of: tenant, in: draft)
    }

    /// Catalogs of a tenant by name; secrets are left out.
    public func catalogs(tenant: String, in draft: DefinitionDraft? = nil) -> [CatalogSpec] {
        let found: [CatalogSpec] =
            draft?.isEmpty == false
            ? Array(definitions(of: tenant, in: draft).catalogs.values)
            : state.withLock { $0.catalogs.values.filter { $0.tenant == tenant } }
        return found.sorted { $0.name < $1.name }.map { spec in
            var shown = spec
            shown.secrets = [:]
            return shown
        }
    }

    /// Tables that a catalog's source has, by their path below the catalog.
    public func tables(
        tenant: String, catalog name: String, in namespace: [String] = [], draft: DefinitionDraft? = nil,
        check: @escaping @Sendable () throws(LeibrixError) -> Void = {}
    ) async throws(LeibrixError) -> [[String]] {
        let spec = try requireCatalog(TenantName(tenant, name), in: draft)
        return try await loader.call(check: check) { [loader] (call) throws(LeibrixError) in
            try loader.tables(spec, in: namespace, call)
        }
    }

    func catalog(_ key: TenantName) -> CatalogSpec? { state.withLock { $0.catalogs[key] } }

    package func catalog(_ key: TenantName, in draft: DefinitionDraft?) -> CatalogSpec? {
        draft?.isEmpty == false ? definitions(of: key.tenant, in: draft).catalogs[key] : catalog(key)
    }

    func requireCatalog(_ key: TenantName) throws(LeibrixError) -> CatalogSpec { try requireCatalog(key, in: nil) }

    func requireCatalog(_ key: TenantName, in draft: DefinitionDraft?) throws(LeibrixError) -> CatalogSpec {
        if let spec = catalog(key, in: draft) { return spec }
        throw definitions(of: key.tenant, in: draft).undefined(catalog: key)
    }
}
