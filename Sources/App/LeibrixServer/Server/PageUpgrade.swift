// Pages that a release without publishing has saved are published, or listed, when their tenant's first database opens:
// before any statement can replace their relations.
internal import Base
internal import Platform
internal import Session
internal import Visitors
internal import Workspace

package final class PageUpgrade: Sendable {
    private let workspace: Workspace
    /// Those that were opened before the datasets were known; nil from then on.
    private let waiting = Lock<[(tenant: String, sql: SQLServer)]?>([])
    private let done = Lock<Set<String>>([])

    init(_ workspace: Workspace) { self.workspace = workspace }

    /// Blocks.
    func opened(_ tenant: String, _ sql: SQLServer) {
        let waits = waiting.withLock { waiting in
            waiting?.append((tenant, sql))
            return waiting != nil
        }
        if !waits { adopt(tenant, sql) }
    }

    /// The datasets' engine has read its records. Blocks.
    package func start() {
        let earlier = waiting.withLock { (waiting) -> [(tenant: String, sql: SQLServer)] in
            defer { waiting = nil }
            return waiting ?? []
        }
        for one in earlier { adopt(one.tenant, one.sql) }
    }

    private func adopt(_ tenant: String, _ sql: SQLServer) {
        guard !done.withLock({ $0.contains(tenant) }) else { return }
        do throws(LeibrixError) {
            let withheld = try workspace.adoptEarlierPages(of: tenant, sql)
            if withheld.isEmpty { done.withLock { _ = $0.insert(tenant) } }
            for page in withheld {
                Log.warning(
                    "page.not_published", .text("tenant", tenant), .text("page", page),
                    .text("hint", "It opens to no token until an administrator publishes it."))
            }
        } catch {
            Log.warning("page.upgrade", .text("tenant", tenant), .text("error", error.description))
        }
    }
}
