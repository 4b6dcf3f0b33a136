internal import CDuckDB
internal import Platform

/// Sends the failures of the plugins' `LBX_INVARIANT` to the log and the counter of `Invariant`.
enum PluginInvariants {
    private static let installation: Void = unsafe lbx_invariant_install(
        { rule, place in
            guard let rule = unsafe rule, let place = unsafe place else { return }
            _ = unsafe Invariant.failed(String(cString: rule), at: String(cString: place))
        }, Invariant.runsCostlyChecks)

    /// Idempotent.
    static func install() { installation }
}
