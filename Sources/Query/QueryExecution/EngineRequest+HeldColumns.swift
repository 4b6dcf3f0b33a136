internal import Base
internal import Columnar
internal import DuckDBKit

extension EngineRequest {
    /// A statement is described with a dataset's newest version, and a transaction's snapshot may hold an earlier one.
    /// Throws where a star then stands for other columns than the client was told.
    func requireDescribedColumns(of plan: (any QueryPlan)?, _ result: [DataType.Field]?) throws(LeibrixError) {
        guard let expected, let columns = result ?? plan?.columns,
            plan?.facts?.relations.contains(where: { $0.kind == .dataset || $0.kind == .shardedDataset }) == true
        else { return }
        // The name of an expression is its text, which may hold other values now.
        func isColumn(_ name: String) -> Bool { !name.contains { "('$".contains($0) } && Double(name) == nil }
        guard zip(expected, columns).contains(where: { $0.name != $1.name && isColumn($0.name) && isColumn($1.name) })
        else { return }
        throw LeibrixError(
            .serializationFailure, "a dataset has got other columns since the transaction took its snapshot",
            hint: "Run the transaction again.")
    }
}
