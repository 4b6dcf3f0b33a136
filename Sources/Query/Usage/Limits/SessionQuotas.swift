package import Catalog

/// The limits of one session: the strictest of its tenant's and of its roles'.
package final class SessionQuotas: Sendable {
    package let statementTimeoutMS: Int?
    package let resultRowsMax: Int
    package let scanRowsMax: Int64?
    package let cpuTimeMSMax: Int?
    package let onLimit: LimitAction?
    /// A role has a limit that a query would escape at the source.
    package let forbidsSourceOnLimit: Bool
    /// The role that makes the session read-only.
    package let readOnlyRole: String?
    package let isReadOnly: Bool
    /// The roles' by name, then the tenant's. All sessions take their places in this order, so none deadlock.
    package let concurrency: [ConcurrencyLimit]
    package let limitsConcurrency: Bool

    package var resultRowsLimit: Int? { resultRowsMax == .max ? nil : resultRowsMax }

    /// The shorter of a session's own statement_timeout and the limit. 0 is none.
    package func timeoutMS(own: Int) -> Int { statementTimeoutMS.map { own > 0 ? min(own, $0) : $0 } ?? own }

    /// `roles` are sorted by name.
    package init(tenant: TenantRecord?, roles: [UserRecord], limitsResults: Bool = true) {
        func least(_ own: Int64?, _ path: KeyPath<RoleLimits, Int64?>) -> Int64? {
            (roles.map { $0.limits[keyPath: path] } + [own]).compactMap(\.self).filter { $0 > 0 }.min()
        }
        statementTimeoutMS = least(tenant?.statementTimeoutMS, \.statementTimeoutMS).map(Int.init)
        resultRowsMax = limitsResults ? Int(least(tenant?.maxResultRows, \.maxResultRows) ?? .max) : .max
        scanRowsMax = least(tenant?.maxScanRows, \.maxScanRows)
        cpuTimeMSMax = tenant?.maxCPUTimeMS.flatMap { $0 > 0 ? Int($0) : nil }
        onLimit = tenant?.onLimit
        forbidsSourceOnLimit = roles.contains { $0.limits.maxScanRows != nil || $0.limits.cpuQuotaMS != nil }
        readOnlyRole = roles.first(where: \.limits.isReadOnly)?.name
        isReadOnly = readOnlyRole != nil
        var limits: [ConcurrencyLimit] = roles.compactMap { role in
            role.limits.concurrency.map { ConcurrencyLimit(.role, role.name, runningMax: Int($0), queueMax: nil) }
        }
        if let tenant, let count = tenant.concurrency {
            limits.append(
                ConcurrencyLimit(.tenant, tenant.name, runningMax: Int(count), queueMax: tenant.queue.map(Int.init)))
        }
        (concurrency, limitsConcurrency) = (limits, !limits.isEmpty)
    }
}

/// How many statements of a role or tenant may start at a time.
package struct ConcurrencyLimit: Sendable {
    package enum Kind: String, Sendable { case role, tenant }

    package let kind: Kind
    /// As an error names it, such as `role "agent"`.
    package let owner: String
    package let runningMax: Int
    /// nil: the server's max_queued_statements.
    package let queueMax: Int?

    package init(_ kind: Kind, _ name: String, runningMax: Int, queueMax: Int?) {
        (self.kind, owner, self.runningMax, self.queueMax) = (
            kind, "\(kind.rawValue) \"\(name)\"", runningMax, queueMax
        )
    }
}
