internal import Catalog

extension SQLSession {
    /// Whether a query takes the block's snapshot of tables although it reads none. A later snapshot could lack rows that
    /// were trimmed from a tail table, and that the block's snapshot of the dataset does not have yet.
    var pinsTails: Bool {
        transaction.holdsSnapshot && held == nil && context.datasetDirectory.hasTails
    }
}
