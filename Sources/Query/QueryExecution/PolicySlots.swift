internal import Base
internal import DuckDBKit
internal import SQLSyntax

/// A session's row policies with slots in the place of its values, such as `current_user` and the settings. Sessions
/// that differ only in those share prepared queries and generic plans. Everything else, and above all a cached result,
/// stays under the profile that has the values.
package final class PolicySlots: Sendable {
    /// Stands before each literal of a condition that is a value of the session.
    package static let mark: String = "/*session*/"

    let values: PolicyValues
    private let policies: [RowPolicy]
    private let key: String
    private let original: (policies: [RowPolicy], key: String)

    /// nil if no condition has such a value.
    package init?(_ profile: ExecutionProfile) {
        var (values, policies, key): ([String], [RowPolicy], String) = ([], [], profile.key)
        for policy in profile.rowPolicies {
            let condition: String = Self.withSlots(policy.condition, &values)
            policies.append(RowPolicy(schema: policy.schema, name: policy.name, condition: condition))
            // Where the key spells a condition otherwise, it keeps the values, and nothing is shared.
            key = key.replacing(JSON.string(policy.condition).text(), with: JSON.string(condition).text())
        }
        guard !values.isEmpty else { return nil }
        (self.values, self.policies, original) = (PolicyValues(values), policies, (profile.rowPolicies, profile.key))
        self.key = key + policies.map { "\0\($0.schema)\0\($0.name)\0\($0.condition)" }.joined()
    }

    /// nil for a profile with other policies or settings than these slots were made of.
    package func applied(to profile: ExecutionProfile) -> ExecutionProfile? {
        guard profile.key.hasSameBytes(as: original.key), profile.rowPolicies == original.policies else { return nil }
        var shared: ExecutionProfile = profile
        (shared.rowPolicies, shared.key) = (policies, key)
        return shared
    }

    private static func withSlots(_ condition: String, _ values: inout [String]) -> String {
        guard let text = try? SQLText(condition) else { return condition }
        var edits = TextEdits(text)
        for token in text.tokens where token.kind == .string {
            guard text.bytes[..<token.start].suffix(mark.utf8.count).elementsEqual(mark.utf8),
                let value = text.stringValue(token), !value.utf8.contains(0), value.momentWord == nil
            else { continue }
            edits.replace(token.range, "lbx_policy_value(\(values.count))")
            values.append(value)
        }
        return edits.sql
    }
}

/// What a generic plan is kept and run under.
struct GenericProfile: Sendable {
    let profile: ExecutionProfile
    /// The session's, which has the values of its policies.
    let sessionProfile: ExecutionProfile
    let policyValues: PolicyValues
    let hasPolicySlots: Bool
    /// Otherwise no time decides which plan runs, and there are no small plans, which take other routes.
    let choosesByCost: Bool

    init(_ session: ExecutionProfile, _ slots: PolicySlots?, choosesByCost: Bool) {
        self.choosesByCost = choosesByCost
        let shared: ExecutionProfile? = slots?.applied(to: session)
        (profile, sessionProfile, hasPolicySlots) = (shared ?? session, session, shared != nil)
        policyValues = slots?.values ?? PolicyValues()
    }
}

extension String {
    /// In lower case, if a cast to a time would read the clock for it. A plan with a slot in its place cannot know that.
    package var momentWord: String? {
        guard utf8.count <= 16, case let word = filter({ !$0.isWhitespace }).lowercased() else { return nil }
        return ["now", "today", "tomorrow", "yesterday"].contains(word) ? word : nil
    }
}
