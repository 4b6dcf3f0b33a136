public import Columnar
public import DuckDBKit

@_exported public import protocol DuckDBKit.Accumulator
@_exported public import protocol DuckDBKit.RetractableAccumulator

extension LeibrixBuilder {
    /// A user-defined aggregate for queries, streams and materialized views. Streams checkpoint its state, and need it
    /// registered again each time the database is opened. `build` throws for a name in use or an unsupported type.
    public func aggregate(
        _ name: String, _ parameters: [DataType], returns: DataType, _ accumulator: any Accumulator.Type
    ) -> LeibrixBuilder {
        var copy = self
        copy.configuration.functions.aggregates.append(
            AggregateFunction(name.lowercased(), parameters, returns: returns, accumulator: accumulator))
        return copy
    }
}
