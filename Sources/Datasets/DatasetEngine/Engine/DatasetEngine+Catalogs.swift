public import Base
public import Catalog
internal import ControlStore
internal import DuckDBKit
internal import Platform

extension DatasetEngine {
    /// Makes a catalog and asks its source once, so that a wrong address is told now. Throws `duplicateObject`,
    /// `invalidOption`, `sourceUnavailable`. Here and below, `check` is polled while a source is waited for, and ends
    /// the call by throwing.
    public func createCatalog(
        tenant: String, name: String, options: [SpecOption],
        check: @escaping @Sendable () throws(LeibrixError) -> Void = {}
    ) async throws(LeibrixError) {
        let spec = try CatalogSpec.make(tenant: tenant, name: name, options: options).withURLStyle(replacing: nil)
        guard catalog(spec.key) == nil else {
            throw LeibrixError(.duplicateObject, "catalog \"\(name)\" already exists", hint: "DROP CATALOG takes it away.")
        }
        _ = try await loader.call(check: check) { [loader] (call) throws(LeibrixError) in
            try loader.tables(spec, isProbe: true, call)
        }
        try await ddlPool.run { [self] () throws(LeibrixError) in
            try committing { () throws(LeibrixError) in
                guard catalog(spec.key) == nil else { throw LeibrixError(.duplicateObject, "catalog \"\(name)\" already exists") }
                try store.commit([.put(.catalog(spec))])
                state.withLock { $0.catalogs[spec.key] = spec }
            }
        }
    }

    /// Changes options, or with `replacesAll` has these alone, once the source has answered with them. Datasets keep
    /// their epochs. Throws `undefinedCatalog`, `invalidOption`, `sourceUnavailable`.
    public func alterCatalog(
        tenant: String, name: String, options: [SpecOption], replacesAll: Bool,
        check: @escaping @Sendable () throws(LeibrixError) -> Void = {}
    ) async throws(LeibrixError) {
        let old = try requireCatalog(TenantName(tenant, name))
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
        try await ddlPool.run { [self] () throws(LeibrixError) in
            defer { loader.forget(tenant: tenant) }
            try committing { () throws(LeibrixError) in
                guard catalog(spec.key) == old else {
                    throw LeibrixError(
                        .serializationFailure, "catalog \"\(name)\" was changed meanwhile",
                        hint: "Run the statement again.")
                }
                try store.commit([.put(.catalog(spec))])
                state.withLock { $0.catalogs[spec.key] = spec }
            }
        }
        let failed = state.withLock {
            $0.datasets.filter { $1.spec.catalog == spec.key && $1.failure != nil }.map(\.key)
        }
        for key in failed { request(key, isForced: false, waiter: nil) }
    }

    /// Throws `undefinedCatalog`, and `objectInUse` while datasets come from it.
    public func dropCatalog(tenant: String, name: String) async throws(LeibrixError) {
        let spec = try requireCatalog(TenantName(tenant, name))
        try await ddlPool.run { [self] () throws(LeibrixError) in
            // Out of sight first, so that no dataset is made from it meanwhile.
            let user = state.withLock { state -> String? in
                let user = state.datasets.values.first {
                    [$0.spec.catalog, $0.replacement?.catalog].contains(spec.key)
                }?.spec.name
                if user == nil { state.catalogs[spec.key] = nil }
                return user
            }
            if let user {
                throw LeibrixError(
                    .objectInUse, "catalog \"\(name)\" is in use by dataset \"\(user)\"", hint: "Drop its datasets first.")
            }
            do throws(LeibrixError) { try store.commit([.delete(.catalog(spec.key))]) } catch {
                state.withLock { $0.catalogs[spec.key] = spec }
                throw error
            }
            loader.forget(tenant: tenant)
        }
    }

    /// Catalogs of a tenant by name; secrets are left out.
    public func catalogs(tenant: String) -> [CatalogSpec] {
        let found = state.withLock { $0.catalogs.values.filter { $0.tenant == tenant } }
        return found.sorted { $0.name < $1.name }.map { spec in
            var shown = spec
            shown.secrets = [:]
            return shown
        }
    }

    /// Tables that a catalog's source has, by their path below the catalog.
    public func tables(
        tenant: String, catalog name: String, in namespace: [String] = [],
        check: @escaping @Sendable () throws(LeibrixError) -> Void = {}
    ) async throws(LeibrixError) -> [[String]] {
        let spec = try requireCatalog(TenantName(tenant, name))
        return try await loader.call(check: check) { [loader] (call) throws(LeibrixError) in
            try loader.tables(spec, in: namespace, call)
        }
    }

    func catalog(_ key: TenantName) -> CatalogSpec? { state.withLock { $0.catalogs[key] } }

    func requireCatalog(_ key: TenantName) throws(LeibrixError) -> CatalogSpec {
        if let spec = catalog(key) { return spec }
        let known = state.withLock { $0.catalogs.keys.filter { $0.tenant == key.tenant }.map(\.name).sorted() }
        throw LeibrixError(
            .undefinedCatalog, "catalog \"\(key.name)\" does not exist",
            hint: known.isEmpty ? "Make one with CREATE CATALOG." : "Catalogs are: \(known.joined(separator: ", ")).")
    }
}
