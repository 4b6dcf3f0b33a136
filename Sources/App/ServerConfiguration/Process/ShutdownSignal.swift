internal import Platform

/// SIGTERM and SIGINT as something to wait for. The first asks for a drain; a second ends the process at once.
public final class ShutdownSignal: Sendable {
    private struct State {
        var count = 0
        var isRestartAsked = false
        var waiting: CheckedContinuation<Void, Never>?
    }

    private let state = Lock(State())

    /// Of a server's process, which from now on also ends at once where it cannot go on.
    /// SIGHUP reloads certificates in a service, and ends a command that runs in a terminal.
    public init(isService: Bool = false) {
        Signals.endAtOnce()
        Signals.handle(isService ? [.terminate, .interrupt, .hangup] : [.terminate, .interrupt]) { [self] kind in
            if kind == .hangup { Certificates.shared.reloadNow() } else { came(kind) }
        }
    }

    private func came(_ kind: Signals.Kind) {
        let (count, waiting) = state.withLock { state in
            state.count += 1
            defer { state.waiting = nil }
            return (state.count, state.waiting)
        }
        if count > 1 { ProcessEnd.now(130) }
        Log.info("server.signal", .text("signal", "\(kind)"))
        waiting?.resume()
    }

    /// Ends `wait` without a signal.
    package func askForRestart() {
        state.withLock { state in
            state.isRestartAsked = true
            return state.waiting.take()
        }?.resume()
    }

    /// A signal wins over a restart.
    package var shouldRestart: Bool { state.withLock { $0.isRestartAsked && $0.count == 0 } }

    /// Returns once a signal has come.
    public func wait() async {
        await withCheckedContinuation { continuation in
            let came = state.withLock { state in
                if state.count == 0, !state.isRestartAsked { state.waiting = continuation }
                return state.waiting == nil
            }
            if came { continuation.resume() }
        }
    }
}
