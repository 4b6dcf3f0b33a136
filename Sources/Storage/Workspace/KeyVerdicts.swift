internal import Platform
public import Publishing

/// The outcome of each `KeyCheck` for one version of its relation, so that it runs once for all visitors.
public final class KeyVerdicts: Sendable {
    private let verdicts: Lock<[[String]: (version: String, isUnique: Bool)]> = Lock([:])

    /// nil unless the check has run on this version.
    public func isUnique(_ check: KeyCheck, tenant: String) -> Bool? {
        verdicts.withLock { $0[[tenant, check.sql]] }.flatMap { $0.version == check.version ? $0.isUnique : nil }
    }

    public func remember(_ check: KeyCheck, tenant: String, isUnique: Bool) {
        guard let version = check.version else { return }
        verdicts.withLock { verdicts in
            if verdicts.count >= WorkspaceLimits.keyVerdictsMax { verdicts.removeAll() }
            verdicts[[tenant, check.sql]] = (version, isUnique)
        }
    }
}
