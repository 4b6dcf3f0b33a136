internal import Backoff
internal import Platform
package import SQLSyntax

/// Which values of a shape have differed between its statements, and when a text with parameters in their place is worth
/// planning. A literal that has always had one value stays in the text, where every rule can use it.
package final class ShapeHistory: Sendable {
    private struct State {
        var widths: TextShape.Widths
        /// By slot: no parameter can stand for it.
        var isFixed: [Bool]
        var pausedStatements: Int = ShapeHistory.pauses.wait(after: 0)
        /// The texts that were planned since one has last served a statement.
        var unusedTexts: Int = 0
    }

    /// A shape that comes twice pays for no further plan, and neither does one whose relations change each time.
    private static let pauses: Backoff<Int> = Backoff(1...256)

    /// Its statements have point plans, which take all values, and lists as they are.
    package let isForIndex: Bool
    private let firstValues: [Int]
    private let state: Lock<State>

    /// `liftsOperands`: its dialect types a parameter as it does a literal, wherever that stands.
    package init(_ shape: TextShape, isForIndex: Bool, liftsOperands: Bool) {
        self.isForIndex = isForIndex
        firstValues = shape.slots.map { shape.literals[$0.items].hashValue }
        let isFixed: [Bool] = shape.slots.map { !$0.isCompared && !liftsOperands }
        state = Lock(State(widths: shape.slots.map { _ in 0 }, isFixed: isFixed))
    }

    /// Notes a further statement. nil while all its literals stay in the text, and it has no list of parameters.
    package func widths(for shape: TextShape) -> TextShape.Widths? {
        guard !isForIndex else { return shape.slots.map(\.items.count) }
        return state.withLock { state in
            var isChanged: Bool = false
            let widths: TextShape.Widths = shape.slots.indices.map { index in
                let items: ArraySlice<TextShape.Literal> = shape.literals[shape.slots[index].items]
                let hasParameters: Bool = items.contains(where: \.isParameter)
                guard hasParameters || !state.isFixed[index] else { return 0 }
                guard shape.slots[index].isList || !hasParameters else { return 1 }
                if hasParameters || state.widths[index] > 0 || items.hashValue != firstValues[index] {
                    let own: Int = shape.slots[index].isList ? Self.paddedLength(items.count) : 1
                    (state.widths[index], isChanged) = (max(state.widths[index], own), true)
                }
                return state.widths[index]
            }
            return isChanged ? widths : nil
        }
    }

    private static func paddedLength(_ count: Int) -> Int {
        count <= 4 ? 4 : min(1 << (Int.bitWidth - (count - 1).leadingZeroBitCount), TextShape.longListMin - 1)
    }

    /// After a statement that found no plan for its text with parameters: whether to make one now.
    package func wantsPlan() -> Bool {
        state.withLock { state in
            guard state.pausedStatements == 0 else {
                state.pausedStatements -= 1
                return false
            }
            state.unusedTexts += 1
            state.pausedStatements = Self.pauses.wait(doublings: state.unusedTexts - 1) - 1
            return true
        }
    }

    package func noteUse() { state.withLock { ($0.unusedTexts, $0.pausedStatements) = (0, 0) } }

    /// No parameter can stand for the literals of these slots.
    package func fix(_ slots: [Int]) { state.withLock { for slot in slots { $0.isFixed[slot] = true } } }
}
