internal import CDuckDB
internal import Platform

/// Sends the failures of the plugins' `LBX_INVARIANT` to `Invariant`, and to the thread's `InvariantWatch`.
enum PluginInvariants {
    private static let installation: Void = unsafe lbx_invariant_install(
        { rule, place in
            guard let rule = unsafe rule, let place = unsafe place else { return }
            unsafe InvariantWatch.fail(String(cString: rule), at: String(cString: place))
        }, Invariant.runsCostlyChecks)

    /// Idempotent.
    static func install() { installation }
}
