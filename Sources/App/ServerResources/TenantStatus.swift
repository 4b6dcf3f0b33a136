internal import Base

/// What leibrix.tenants shows of a tenant's process.
package struct TenantStatus: Sendable {
    package enum State: String, Sendable {
        case running, suspended
        /// It has no process, and nothing that would need one.
        case stopped
    }

    private let state: State
    /// Why it is not suspended once its `auto_suspend` has passed.
    package var keptAwakeBy: [String] = []
    /// Private memory of its process and loaders.
    package var memoryBytes: Int?
    package var cpuMS: Int?

    package init(_ state: State) { self.state = state }

    var json: [JSON] {
        [
            .string(state.rawValue), keptAwakeBy.isEmpty ? .null : .string(keptAwakeBy.joined(separator: ", ")),
            .optional(memoryBytes.map { Int64($0) }), .optional(cpuMS.map { Int64($0) }),
        ]
    }
}
