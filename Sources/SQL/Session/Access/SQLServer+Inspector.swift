// What published pages are checked against: the newest committed definitions, with which the engine binds.
public import Base
public import Catalog
internal import ColumnBinding
internal import Columnar
internal import ControlStore
internal import SQLSyntax
internal import StreamHost
internal import TableEngine
public import Visitors

extension SQLSession: InspectingSession {
    public var inspector: any RelationInspector { server }

    public func setPageTrust(_ trust: PageTrust) throws(LeibrixError) {
        try settings.start(PageTrust.settingName, trust.setting)
    }
}

extension SQLServer: RelationInspector {
    public func role(named name: String) -> UserRecord? { principals.user(name) }

    public func memberships(of role: String) -> Set<String> { principals.roles(of: role) }

    /// A name that two kinds of relation answer to has both in its identity, so neither can hide the other unnoticed.
    public func facts(schema: String, name: String) -> RelationFacts? {
        let (catalog, directory) = (tables?.catalog ?? TableCatalog(), datasets?.directory ?? .empty)
        let schema = schema == "main" ? TableCatalog.publicSchema : schema
        let id = catalog.lookup(schema: schema, name: name)?.id ?? catalog.lookup(schema: schema, engineName: name)?.id
        var found: [RelationFacts] = []
        if let id, let facts = facts(of: id, catalog, directory) { found.append(facts) }
        if let dataset = directory.dataset(schema: schema, name: name) {
            // Of two names that differ in case, the one that is spelled so is meant.
            found.insert(Self.facts(of: dataset), at: dataset.spec.relationPath.name == name ? 0 : found.count)
        }
        if schema == TableCatalog.publicSchema, let facts = facts(ofStream: name, catalog) { found.append(facts) }
        guard var first = found.first else { return nil }
        first.identity = found.map(\.identity).joined(separator: ", ")
        return first
    }

    /// Only tables and datasets have one. A dataset's also changes when another dataset is published.
    public func contentVersion(schema: String, name: String) -> String? {
        if let tables, let numbers = tables.contentVersion(schema: schema, name: name) {
            return "\(tables.catalogVersion) \(numbers)"
        }
        guard tables?.catalog.lookup(schema: schema, name: name) == nil,
            let dataset = datasets?.directory.dataset(schema: schema, name: name)
        else { return nil }
        return "\(relationVersion) \(dataset.flippedMicros ?? 0) \(dataset.snapshotID ?? "")"
    }

    private static func enumColumns(_ columns: [(name: String, type: DataType)]) -> [String: DataType] {
        var found: [String: DataType] = [:]
        for (name, type) in columns where type.hasEnum { found[name] = type }
        return found
    }

    private static func facts(of dataset: DatasetRecord) -> RelationFacts {
        var facts = RelationFacts(
            identity: "dataset \(dataset.boundID)", columns: dataset.columns.map { .init($0.name, $0.type) })
        facts.versions = [UInt64(clamping: dataset.spec.access.version)]
        facts.enumColumns = enumColumns(dataset.columns.map { ($0.name, $0.type) })
        facts.renames = dataset.renames
        guard dataset.spec.access.filtersRows else { return facts }
        (facts.protections, facts.hasReaderPolicies) = ([facts.identity], true)
        return facts
    }

    private func facts(ofStream name: String, _ catalog: TableCatalog) -> RelationFacts? {
        guard let object = streams?.object(name), let columns = streams?.columns(of: name) else { return nil }
        var facts = RelationFacts(
            identity: "stream \(object.creation.firstMicros)", columns: columns.map { .init($0.name, $0.type) })
        facts.versions = [catalog.version, UInt64(clamping: object.number)]
        facts.enumColumns = Self.enumColumns(columns.map { ($0.name, $0.type) })
        Self.protect(&facts, by: SecuredRelation(hostView: object.name, object, catalog))
        return facts
    }

    private func facts(of id: TableID, _ catalog: TableCatalog, _ directory: DatasetDirectory) -> RelationFacts? {
        var facts = RelationFacts(identity: "relation \(id)", columns: [])
        facts.versions = [catalog.version]
        let view = catalog.view(id)
        guard let own = SecuredRelation(view?.partition?.table ?? id, catalog) else { return nil }
        Self.protect(&facts, by: own)
        guard let view else {
            facts.columns = (catalog.table(id)?.columns ?? []).map {
                .init($0.name, $0.type, number: Int($0.attributeNumber))
            }
            if let table = catalog.table(id) {
                facts.enumColumns = Self.enumColumns(table.columns.map { ($0.name, $0.type) })
                facts.uniqueKeys = table.keys.map { Set(table.columnNames($0.columns)) }
            }
            return facts
        }
        facts.columns = view.columns.map { .init($0.name, $0.type) }
        facts.enumColumns = Self.enumColumns(view.columns.map { ($0.name, $0.type) })
        let secured = SecuredRelation.all(catalog) { streams?.object($0) }
        for inner in catalog.views(from: view) where inner.partition == nil {
            // A view reads datasets with the reader's policies, and all else with its owner's.
            guard let text = try? SQLText(inner.sql) else { return nil }
            for (schema, name) in text.relations(named: { directory.has(name: $0) }) {
                let record = directory.dataset(schema: schema ?? TableCatalog.publicSchema, name: name)
                guard let dataset = record.map({ Self.facts(of: $0) }) else { continue }
                facts.protections.formUnion(dataset.protections)
                facts.hasReaderPolicies = facts.hasReaderPolicies || dataset.hasReaderPolicies
                facts.versions += dataset.versions
            }
            guard principals.user(inner.owner)?.isAdministrator != true else { continue }
            let roles = principals.roles(of: inner.owner)
            for read in secured
            where read.isRead(by: inner, catalog) && read.restricts(roles) {
                facts.protections.insert(Self.protection(by: read))
            }
        }
        return facts
    }

    private static func protect(_ facts: inout RelationFacts, by relation: SecuredRelation) {
        guard relation.security.isEnabled else { return }
        facts.protections.insert(protection(by: relation))
        facts.hasReaderPolicies = true
        facts.exemptRole = relation.security.isForced ? nil : relation.owner
    }

    private static func protection(by relation: SecuredRelation) -> String {
        relation.id.map { "relation \($0)" } ?? "stream \(relation.name.name)"
    }
}
