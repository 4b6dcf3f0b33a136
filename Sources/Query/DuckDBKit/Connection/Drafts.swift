package import Base
internal import CDuckDB
internal import Synchronization

/// Macros and types that a client's transaction has made or dropped. Only connections that are given them see them, until they are published.
@safe
package final class Drafts: @unchecked Sendable {
    fileprivate let handle: OpaquePointer = unsafe lbx_drafts_make()

    package init() {}

    deinit { unsafe lbx_drafts_destroy(handle) }
}

extension Connection {
    /// The connection's macros and types go there from now on.
    package func setDrafts(_ drafts: Drafts?) { withExtendedLifetime(drafts) { unsafe lbx_connection_set_drafts(handle, drafts?.handle) } }

    package func publish(_ drafts: Drafts) throws(LeibrixError) {
        defer { extendLifetime(drafts) }
        let message = unsafe lbx_drafts_publish(handle, drafts.handle)
        database.macroChanges.add(1, ordering: .releasing)
        if unsafe message != nil { throw unsafe .taken(message) }
    }
}
