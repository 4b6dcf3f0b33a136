package import DuckDBKit

/// The functions that an embedding program registers.
package struct UserFunctions: Sendable {
    package var scalars: [ScalarFunction] = []
    package var aggregates: [AggregateFunction] = []
}
