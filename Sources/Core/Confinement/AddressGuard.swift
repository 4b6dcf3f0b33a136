// Checks each TCP connection at the moment it is opened, whichever library opens it, so that no option, redirect or
// metadata file leads to an address outside a tenant's policy. The executable reports connections and name lookups
// (CConnectHooks). An address is allowed if the policy has it, or has a name that was resolved to it.
package import Base
internal import Glibc
internal import Platform

package enum AddressGuard {
    private struct Scope {
        var policy: AddressPolicy
        /// The last address that was refused.
        var refused: String?
    }

    private struct State {
        var process: Scope?
        var threads: [pthread_t: Scope] = [:]
        /// Names by address. When `names` is full it becomes `olderNames`, so recent lookups are never forgotten.
        var names: [String: Set<String>] = [:]
        var olderNames: [String: Set<String>] = [:]
        var nameCount = 0
    }

    private static let namesMax = 8_192
    private static let state = Lock(State())

    /// Restricts every thread of this process from now on.
    package static func restrictProcess(to policy: AddressPolicy) {
        state.withLock { $0.process = Scope(policy: policy) }
    }

    /// Runs `body` in a process that does one thing at a time. If it fails after a connection was refused, it throws
    /// `permissionDenied`: libraries report a refusal as a network error.
    package static func reportingRefusals<T>(_ body: () throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        state.withLock { $0.process?.refused = nil }
        do throws(LeibrixError) { return try body() } catch {
            throw state.withLock { $0.process?.refused }.map(refusal) ?? error
        }
    }

    /// Lifts the process's restriction while `body` connects to addresses that the operator has configured.
    package static func unrestricted<T>(_ body: () throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        let scope = state.withLock { $0.process.take() }
        defer { if let scope { state.withLock { $0.process = scope } } }
        return try body()
    }

    /// Restricts the calling thread while `body` runs, and reports refusals. nil restricts nothing.
    package static func restrictingThread<T>(to policy: AddressPolicy?, _ body: () throws(LeibrixError) -> T)
        throws(LeibrixError) -> T
    {
        guard let policy else { return try body() }
        let thread = pthread_self()
        state.withLock { $0.threads[thread] = Scope(policy: policy) }
        defer { state.withLock { $0.threads[thread] = nil } }
        do throws(LeibrixError) { return try body() } catch {
            throw state.withLock { $0.threads[thread]?.refused }.map(refusal) ?? error
        }
    }

    package static func resolved(_ name: String, to address: String) {
        let name = name.lowercased()
        state.withLock { state in
            if state.nameCount == namesMax { (state.olderNames, state.names, state.nameCount) = (state.names, [:], 0) }
            if state.names[address, default: []].insert(name).inserted { state.nameCount += 1 }
        }
    }

    package static func mayConnect(to address: String, port: UInt16) -> Bool {
        let thread = pthread_self()
        let (policy, resolved) = state.withLock { state -> (AddressPolicy?, Set<String>) in
            let names = (state.names[address] ?? []).union(state.olderNames[address] ?? [])
            return ((state.threads[thread] ?? state.process)?.policy, names)
        }
        guard let policy else { return true }
        // libcurl resolves localhost by itself.
        let names = resolved.sorted() + [address] + (["127.0.0.1", "::1"].contains(address) ? ["localhost"] : [])
        if names.contains(where: { policy.allows($0, port: port) }) { return true }
        let refused = "\(address):\(port)"
        state.withLock { state in
            state.threads[thread]?.refused = refused
            state.process?.refused = refused
        }
        return false
    }

    private static func refusal(_ address: String) -> LeibrixError {
        LeibrixError(
            .permissionDenied, "the tenant may not use \(address)",
            detail: "A redirect, an option or the source's metadata led to this address.",
            hint: "A server administrator allows it with ALTER TENANT \u{2026} SET (hosts = [\u{2026}]).")
    }
}
