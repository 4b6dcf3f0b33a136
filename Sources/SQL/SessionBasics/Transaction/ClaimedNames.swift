// Keeps a table and a dataset from committing under one name. Each side claims its new names, then looks at what the
// other has committed, and releases the claim after its own commit. So the later one meets a claim or a relation.
package import Base
package import Catalog
internal import ControlStore
internal import Platform
package import TableEngine

package struct ClaimedNames {
    private let gate: CommitGate
    private let claim: NameClaim

    /// Throws `duplicateRelation`. Otherwise the caller must `release` them.
    fileprivate init(_ names: [DatasetName], isOfDatasets: Bool, _ gate: CommitGate, isTaken: (DatasetName) -> Bool)
        throws(LeibrixError)
    {
        let claim = NameClaim(keys: Set(names.map(\.key)), isOfDatasets: isOfDatasets)
        (self.gate, self.claim) = (gate, claim)
        let others: [NameClaim] = gate.claims.withLock { claims in
            defer { claims.append(claim) }
            return claims.filter { $0.isOfDatasets != isOfDatasets }
        }
        for name in names where others.contains(where: { $0.keys.contains(name.key) }) || isTaken(name) {
            release()
            throw LeibrixError(
                .duplicateRelation, "relation \"\(name)\" already exists",
                detail: "Another session has created it meanwhile.", hint: "Choose another name.")
        }
    }

    package func release() {
        gate.claims.withLock { [claim] claims in
            if let place = claims.firstIndex(of: claim) { claims.remove(at: place) }
        }
    }
}

extension CommitIntents {
    /// `own` commits together with the datasets, and may have dropped or renamed a table of such a name.
    package func claim(datasets names: [DatasetName], beside own: TableTransaction?) throws(LeibrixError)
        -> ClaimedNames
    {
        try ClaimedNames(names, isOfDatasets: true, gate) { name in
            func id(in catalog: TableCatalog?) -> TableID? {
                catalog?.lookup(schema: name.schema, engineName: name.name)?.id
            }
            guard let holder = id(in: tables?.catalog) else { return false }
            return id(in: own?.committedCatalog) != holder || id(in: own?.catalog) != nil
        }
    }

    package func claim(newIn own: TableTransaction, isDataset: (DatasetName) -> Bool) throws(LeibrixError)
        -> ClaimedNames
    {
        let names: [DatasetName] = own.catalog.relationNames(since: own.committedCatalog)
        return try ClaimedNames(names, isOfDatasets: false, gate, isTaken: isDataset)
    }
}
