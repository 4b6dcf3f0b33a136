internal import Base
internal import Catalog
internal import ColumnBinding
internal import Columnar
internal import TableEngine

extension SQLServer {
    /// leibrix.invalid_definitions: the views, functions and policies that have lost a column or a relation.
    var invalidDefinitionsTable: SystemTable {
        let columns: [DataType.Field] = ["tenant", "kind", "schema", "name", "relation", "reason", "owner"].map {
            DataType.Field($0, .varchar)
        }
        return SystemTable(schema: "leibrix", name: "invalid_definitions", columns: columns) { [self] in
            guard let catalog = tables?.catalog else { return [] }
            let rows: [[String?]] = invalidQueries(catalog) + invalidPolicies(catalog)
            return rows.map { ([tenant ?? TenantRecord.defaultName] + $0).map { Value.optional($0) } }
        }
    }

    private func invalidQueries(_ catalog: TableCatalog) -> [[String?]] {
        let bound: BoundDefinitions = boundDefinitions(catalog)
        var rows: [[String?]] = []
        for view in catalog.views where !view.schema.hasPrefix(TableCatalog.temporaryPrefix) {
            guard let reason = view.mirror?.failure ?? bound.failure(of: view) else { continue }
            rows.append([
                view.isMaterialized ? "materialized view" : "view", view.schema, view.name, nil, reason, view.owner,
            ])
        }
        for function in catalog.functions {
            guard let reason = bound.failure(of: function)?.message else { continue }
            rows.append(["function", function.schema, function.name, nil, reason, function.owner])
        }
        return rows
    }

    private func invalidPolicies(_ catalog: TableCatalog) -> [[String?]] {
        let directory: DatasetDirectory = datasets?.directory ?? .empty
        var rows: [[String?]] = []
        func add(_ name: String, on relation: DatasetName, lacking lost: String?, owner: String?) {
            guard let lost else { return }
            rows.append(["policy", relation.schema, name, relation.name, "policy \"\(name)\" lacks \(lost)", owner])
        }
        for record in directory.all {
            for (name, condition) in record.spec.access.conditions.sorted(by: { $0.key < $1.key }) {
                let lost: String? = PolicyText(condition, on: record.spec.qualifiedName, catalog).loss(in: directory)
                add(name, on: record.spec.qualifiedName, lacking: lost, owner: nil)
            }
        }
        for table in catalog.tables {
            for (name, policy) in table.rowSecurity.policies.sorted(by: { $0.key < $1.key }) {
                let lost: String? = policy.conditions.firstNonNil { $0.loss(in: catalog, directory) }
                add(name, on: DatasetName(schema: table.schema, name: table.name), lacking: lost, owner: table.owner)
            }
        }
        return rows
    }
}
