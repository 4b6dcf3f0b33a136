internal import Base
internal import Columnar

/// The option `on_limit`: what becomes of a query that exceeds a limit of its tenant.
public enum LimitAction: String, Sendable, Hashable { case error, source }

extension OptionReader {
    mutating func limitAction() throws(LeibrixError) -> LimitAction? {
        guard let option = take("on_limit") else { return nil }
        guard case .string(let word) = option.value, let action = LimitAction(rawValue: word.lowercased()) else {
            throw Self.invalid(option, takes: "'error' or 'source'")
        }
        return action
    }
}
