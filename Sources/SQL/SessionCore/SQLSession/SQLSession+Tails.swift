internal import Catalog

extension SQLSession {
    /// Whether a query takes the block's snapshot of tables although it reads none. A later snapshot could lack rows that
    /// were trimmed from a tail table, and that the block's snapshot of the dataset does not have yet.
    var pinsTails: Bool {
        guard transaction.holdsSnapshot, held == nil, let datasets = server.datasets as? any DatasetDefinitions else {
            return false
        }
        return datasets.datasetNames.contains { datasets.definition(of: $0)?.tail != nil }
    }
}
