public import Base

/// What a call answers that mostly has nothing to wait for: its result, or the rest of its work. A suspension costs more than a read by key, so
/// doors look at the case. The rest must be run, once, before the next call.
public enum Step<Value> {
    case done(Value)
    case goesOn(() async throws(LeibrixError) -> Value)

    /// The result, waited for where that is needed.
    public func finished() async throws(LeibrixError) -> Value {
        switch self {
        case .done(let value): value
        case .goesOn(let rest): try await rest()
        }
    }
}

extension Step where Value == Void {
    @inlinable
    public static var done: Step { .done(()) }
}

/// A step that cannot fail.
public enum Closing {
    case done
    case goesOn(() async -> Void)

    public func finished() async {
        if case .goesOn(let rest) = self { await rest() }
    }
}
