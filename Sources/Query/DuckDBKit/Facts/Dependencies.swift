internal import CDuckDB
internal import Synchronization

/// The names that a bind looked up, with what each stood for. Plans and results are valid for as long as these hold,
/// whatever else changes in the catalog.
@safe
package final class Dependencies: @unchecked Sendable {
    let handle: OpaquePointer
    private let database: Database
    private let macroVersion: Int

    init(taking handle: OpaquePointer, _ database: Database, macroVersion: Int) {
        unsafe self.handle = unsafe handle
        self.database = database
        self.macroVersion = macroVersion
    }

    deinit { unsafe lbx_dependencies_release(handle) }

    /// As `hold`, but a dataset may have other rows by now.
    package var keepDefinitions: Bool {
        unsafe database.macroChanges.load(ordering: .acquiring) == macroVersion
            && lbx_dependencies_keep_definitions(handle)
    }

    /// Any thread. Constant time, except once after each publication.
    package var hold: Bool {
        unsafe database.macroChanges.load(ordering: .acquiring) == macroVersion && lbx_dependencies_hold(handle)
    }

    /// The plan does without a join index that was deferred, and holds only until that is built.
    package var awaitJoinIndex: Bool { unsafe lbx_dependencies_await_join_index(handle) }
}
