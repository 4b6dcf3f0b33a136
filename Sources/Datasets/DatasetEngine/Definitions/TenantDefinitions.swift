internal import Base
internal import Catalog
internal import ColumnBinding

/// One statement's change of a catalog or dataset. It is checked when the statement runs, and applied again at the
/// commit, to the records of that moment.
enum DefinitionChange: Sendable {
    typealias Alteration = @Sendable (inout DatasetRecord, CatalogSpec?) throws(LeibrixError) -> Void

    /// `replacing` is the catalog as the statement found it.
    case putCatalog(CatalogSpec, replacing: CatalogSpec?)
    case dropCatalog(TenantName)
    /// With the columns that its source has. They are stored only by its first load.
    case create(DatasetRecord)
    /// Only the spec is taken from the altered record.
    case alter(DatasetRecord, Alteration)
    case changeAccess(DatasetRecord, @Sendable (inout DatasetAccess) throws(LeibrixError) -> Void)
    case drop(DatasetRecord)
    /// The new version is a dataset with another id, which has no rows until it has loaded.
    case replace(DatasetRecord, by: NextVersion, id: Int64)
}

/// A tenant's catalogs and datasets as a value, without shards.
struct TenantDefinitions: Sendable {
    private(set) var catalogs: [TenantName: CatalogSpec]
    private(set) var datasets: [TenantName: DatasetRecord] = [:]
    private var keysByName: [String: TenantName] = [:]
    /// By key, the catalog of the new version that CREATE OR REPLACE is loading.
    private var replacements: [TenantName: TenantName] = [:]

    init(_ state: EngineState, tenant: String) {
        catalogs = state.catalogs.filter { $0.key.tenant == tenant }
        for (key, dataset) in state.datasets where key.tenant == tenant && !dataset.spec.isShard {
            datasets[key] = dataset.record
            replacements[key] = dataset.replacement?.catalog
            if dataset.spec.isNamed { keysByName[dataset.spec.name] = key }
        }
    }

    func dataset(named name: String) -> DatasetRecord? { keysByName[name].flatMap { datasets[$0] } }

    /// Those that statements know, in the order of their names.
    var named: [DatasetRecord] { keysByName.keys.sorted().compactMap(dataset(named:)) }

    /// If it throws, nothing has changed.
    mutating func apply(_ change: DefinitionChange) throws(LeibrixError) {
        switch change {
        case .putCatalog(let spec, let old):
            guard catalogs[spec.key] == old else {
                throw old == nil ? DatasetEngine.duplicate(catalog: spec.name) : Self.changed("catalog", spec.name)
            }
            catalogs[spec.key] = spec
        case .dropCatalog(let key): try dropCatalog(key)
        case .create(let record): try create(record)
        case .alter(let found, let alteration):
            var record: DatasetRecord = try unreplaced(found)
            try alteration(&record, catalogs[record.spec.catalog])
            datasets[found.spec.key]?.spec = record.spec
        case .changeAccess(let found, let change):
            let record: DatasetRecord = try unreplaced(found)
            // The statement's names may mean other columns by now.
            guard record.lineage.hasIDs(of: found.lineage) else { throw Self.changed("dataset", found.spec.name) }
            var access: DatasetAccess = record.spec.access
            try change(&access)
            datasets[found.spec.key]?.spec.access = access
        case .drop(let found):
            let spec: DatasetSpec = try current(found).spec
            datasets[spec.key] = nil
            guard spec.isNamed else { return }
            keysByName[spec.name] = nil
            for key in datasets.compactMap({ $1.id == found.id ? $0 : nil }) { datasets[key] = nil }
        case .replace(let found, let next, let id): try replace(found, by: next, id: id)
        }
    }

    private mutating func replace(_ found: DatasetRecord, by next: NextVersion, id: Int64) throws(LeibrixError) {
        let old: DatasetRecord = try unreplaced(found)
        guard old.spec.version == found.spec.version, old.lineage.hasIDs(of: found.lineage) else {
            throw Self.changed("dataset", found.spec.name)
        }
        guard catalogs[next.spec.catalog] != nil else { throw undefined(catalog: next.spec.catalog) }
        var spec: DatasetSpec = old.spec.replaced(by: next.spec, revision: 0)
            .following(next.spec.checkedColumns)
        spec.keepIndexes(on: next.columns)
        spec.checkedColumns?.origins.lineage.firstDatasetID = old.boundID
        var new = DatasetRecord(spec: spec, columns: next.columns, createdMicros: id)
        new.origins = spec.checkedColumns?.origins ?? new.origins
        try apply(.drop(old))
        try create(new)
    }

    private mutating func create(_ record: DatasetRecord) throws(LeibrixError) {
        let spec: DatasetSpec = record.spec
        guard keysByName[spec.name] == nil, datasets[spec.key] == nil else { throw DatasetEngine.duplicate(spec.name) }
        guard catalogs[spec.catalog] != nil else { throw undefined(catalog: spec.catalog) }
        (datasets[spec.key], keysByName[spec.name], replacements[spec.key]) = (record, spec.key, nil)
    }

    private mutating func dropCatalog(_ key: TenantName) throws(LeibrixError) {
        guard catalogs[key] != nil else { throw undefined(catalog: key) }
        if let user = datasets.first(where: { [$1.spec.catalog, replacements[$0]].contains(key) })?.value {
            throw LeibrixError(
                .objectInUse, "catalog \"\(key.name)\" is in use by dataset \"\(user.spec.name)\"",
                hint: "Drop its datasets first.")
        }
        catalogs[key] = nil
    }

    private func current(_ found: DatasetRecord) throws(LeibrixError) -> DatasetRecord {
        if let record = datasets[found.spec.key], record.id == found.id { return record }
        throw Self.changed("dataset", found.spec.name)
    }

    private func unreplaced(_ found: DatasetRecord) throws(LeibrixError) -> DatasetRecord {
        guard replacements[found.spec.key] == nil else { throw DatasetEngine.beingReplaced(found.spec.key) }
        return try current(found)
    }

    func undefined(catalog key: TenantName) -> LeibrixError {
        let known: [String] = catalogs.keys.map(\.name).sorted()
        return LeibrixError(
            .undefinedCatalog, "catalog \"\(key.name)\" does not exist",
            hint: known.isEmpty ? "Make one with CREATE CATALOG." : "Catalogs are: \(known.joined(separator: ", ")).")
    }

    private static func changed(_ kind: String, _ name: String) -> LeibrixError {
        LeibrixError(
            .serializationFailure, "\(kind) \"\(name)\" was changed meanwhile", hint: "Run the transaction again.")
    }
}
