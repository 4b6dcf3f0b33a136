// Intervals with fields. The engine's grammar takes one field behind a constant, and ignores it in a cast.
//
//   INTERVAL '1 2' DAY TO HOUR, INTERVAL(0) '1.5'  -> lbx_fitted_interval('1 2', modifier)
//   x::interval day                                -> x::lbx_interval(modifier)
internal import Base

extension Rewriter {
    /// The fields that begin at a token, and the token behind them.
    private func intervalFields(at first: Int) -> (modifier: Int32, end: Int)? {
        var parser = Parser(text, at: first)
        return (try? parser.intervalFields()).map { ($0.modifier, parser.index) }
    }

    /// The type of a cast, whose name is the token `first`.
    func intervalType(_ first: Int) -> (name: String, end: Int)? {
        guard isWord(first, "interval"), let (modifier, end) = intervalFields(at: first + 1), kind(end) != .leftBracket else { return nil }
        return ("lbx_interval(\(modifier))", end)
    }

    mutating func rewriteIntervalConstant() -> Bool {
        guard isWord(index, "interval") else { return false }
        let hasDigits = kind(index + 1) == .leftParen
        let value = hasDigits ? index + 4 : index + 1
        guard token(at: value).isString, let (modifier, end) = intervalFields(at: hasDigits ? index + 1 : value + 1) else { return false }
        // One field alone is the engine's, where streams know it, too.
        guard hasDigits ? end == value : end > value + 2 else { return false }
        replace(index, hasDigits ? value + 1 : end, with: "lbx_fitted_interval(\(text.string(token(at: value))), \(modifier))")
        return true
    }
}
