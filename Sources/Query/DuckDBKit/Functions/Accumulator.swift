public import Base
public import Columnar

/// The state of a user-defined aggregate for one group.
///
/// Every method must be deterministic, because streams replay their log after a crash. What a method throws fails the
/// query or, in a stream, the group.
public protocol Accumulator: SendableMetatype {
    /// The state of a group without rows.
    init()

    /// Reads what `serialized` returned, possibly in an earlier run of the program.
    init(serialized: [UInt8]) throws(LeibrixError)

    /// The state as streams hold and checkpoint it: at most 65,535 bytes.
    var serialized: [UInt8] { get }

    /// Adds a row. Rows with a NULL argument are skipped.
    mutating func add(_ arguments: [Value]) throws(LeibrixError)

    /// Adds the rows of another state: that of another thread, or of a session window that joins this one.
    mutating func merge(_ other: Self) throws(LeibrixError)

    /// A value of the declared result type, or NULL.
    func result() throws(LeibrixError) -> Value
}

/// An accumulator that streams can also use where rows are updated, deleted, or leave a sliding frame.
public protocol RetractableAccumulator: Accumulator {
    /// Undoes an earlier `add` of the same arguments.
    mutating func retract(_ arguments: [Value]) throws(LeibrixError)
}

extension Accumulator {
    package mutating func merge(erased other: any Accumulator) throws(LeibrixError) {
        guard let other = other as? Self else { throw LeibrixError(.internal, "states of two aggregates are merged") }
        try merge(other)
    }
}
