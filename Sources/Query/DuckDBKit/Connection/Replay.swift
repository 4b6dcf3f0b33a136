internal import CDuckDB

/// What volatile functions have given a query that may run again: its next run gets the same values.
@safe package final class Replay: @unchecked Sendable {
    let handle: OpaquePointer

    package init() { unsafe handle = lbx_replay_make() }
    deinit { unsafe lbx_replay_destroy(handle) }

    /// Before the next run. False where that may not ask what the last one did.
    package func rewind() -> Bool { unsafe lbx_replay_rewind(handle) }
    /// It does not run again, and nothing more is kept.
    package func end() { unsafe lbx_replay_end(handle) }
}
