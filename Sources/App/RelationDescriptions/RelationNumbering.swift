internal import Base
internal import Catalog
internal import Columnar
package import ControlStore
package import DatasetEngine
package import DuckDBKit
internal import Platform
package import PostgresCatalog
package import Session

/// Tells statements the numbers and columns of relations. Every refresh outdates pg_catalog's model, which has row counts
/// and is as costly to make as there are relations. Names and types stay the same, so the earlier model answers here.
package final class RelationNumbering: Sendable {
    private struct Kept: Sendable {
        let model: PostgresModel
        let relationsVersion: UInt64
        let principalsVersion: UInt64
    }

    private let catalog: PostgresCatalog
    private weak let relations: RelationCatalog?
    private let datasets: DatasetEngine
    private let principals: PrincipalDirectory
    private let kept: Lock<Kept?> = Lock(nil)

    package init(
        _ catalog: PostgresCatalog, _ relations: RelationCatalog, _ datasets: DatasetEngine,
        _ principals: PrincipalDirectory
    ) {
        (self.catalog, self.datasets, self.principals) = (catalog, datasets, principals)
        self.relations = relations
    }

    package var lookup: RelationLookup {
        { [self] schema, name in
            model.relationNumbers(schema: schema, name: name).map { numbers in
                let columns = numbers.columns.map {
                    ($0.name, DeclaredType(oid: $0.type.oid, modifier: $0.type.modifier), $0.isDeclared)
                }
                return RelationNumbers(oid: numbers.oid, columns: columns)
            }
        }
    }

    private var model: PostgresModel {
        guard let relations else { return catalog.model }
        // These are read first: a newer model may be kept under older versions, never the reverse.
        let (version, principalsVersion): (UInt64, UInt64) = (relations.version, principals.version)
        var model: PostgresModel?
        if let known = kept.withLock({ $0 }), known.principalsVersion == principalsVersion {
            if known.relationsVersion == version { return known.model }
            if datasets.changedOnlyRows(in: relations, from: known.relationsVersion, to: version) {
                model = known.model
            }
        }
        let next: Kept = Kept(
            model: model ?? catalog.model, relationsVersion: version, principalsVersion: principalsVersion)
        _ = kept.withLock { exchange(&$0, with: next) }
        return next.model
    }
}
