// A connection of one loop. Every call but `interrupt` and `abort` is made on that loop, by one task at a time.
//
// Edge-triggered: `readable` and `writable` remember what epoll said last. A read that got less than it asked for has
// emptied the kernel's buffer, so `readable` falls without a second system call; bytes that come later make a new edge.
// After the peer closed its side `readable` never falls again, or the end would go unseen.
internal import Base
internal import CLinux
internal import COpenSSL
internal import Glibc
internal import Synchronization

@safe
public final class Socket: EventHandler, @unchecked Sendable {
    public enum Wake: Sendable { case ready, timedOut, interrupted }
    public enum ReadResult: Sendable, Equatable {
        case bytes(Int)
        /// The peer has closed its side.
        case end
        case timedOut
        case interrupted
    }

    public let loop: EventLoop
    public let peer: Peer
    var descriptor: Int32
    var tls: TLSSession?

    var readable = false
    var eagerReads = EagerReads()
    var writable = true
    /// Since `flush` last gave way.
    var sentBytes = 0
    /// Until `connect` has its answer.
    var isConnecting = true
    private var peerClosed = false
    private var interrupted = false
    private var nudged = false
    private var reader: UnsafeContinuation<Wake, Never>?
    private var readerMayBeInterrupted = false
    private var writer: UnsafeContinuation<Wake, Never>?
    private var deadline: UInt64 = .max
    /// When the one timer of this socket fires; .max for none.
    private var timerAt: UInt64 = .max
    private var onPeerClosed: (() -> Void)?
    /// Another process keeps the connection, too, and is to see when part of a message is out (`KeptConnection`).
    public var isKept = false
    var isWithinMessage = false
    /// While this is set, closing the socket or the end of the process gives the peer an error, and no orderly end.
    public var resetsOnClose: Bool = false {
        didSet {
            guard isOpen, resetsOnClose != oldValue else { return }
            var option: Glibc.linger = Glibc.linger(l_onoff: resetsOnClose ? 1 : 0, l_linger: 0)
            unsafe setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &option, socklen_t(MemoryLayout.size(ofValue: option)))
        }
    }
    /// See Socket+Eviction.
    let idleSinceNanos = Atomic<UInt64>(0)

    /// Takes a non-blocking connected descriptor. Call on the loop.
    init(descriptor: Int32, peer: Peer, loop: EventLoop) throws(LeibrixError) {
        self.descriptor = descriptor
        self.peer = peer
        self.loop = loop
        do throws(LeibrixError) {
            try loop.register(descriptor, [.readable, .writable, .peerClosed, .edge], self)
        } catch {
            _ = Glibc.close(descriptor)
            self.descriptor = -1
            loop.connectionClosed()
            throw error
        }
    }

    deinit { unsafe precondition(reader == nil && writer == nil) }

    public var isOpen: Bool { descriptor >= 0 }
    public var isEncrypted: Bool { tls != nil }

    func ready(_ events: ReadyEvents) {
        if !events.isDisjoint(with: [.peerClosed, .hungUp, .failed]) { peerClosed = true }
        if peerClosed || events.contains(.readable) {
            readable = true
            wakeReader(.ready)
        }
        if events.contains(.writable) || !events.isDisjoint(with: [.failed, .hungUp]) {
            writable = true
            wakeWriter(.ready)
        }
        if peerClosed, let tell = onPeerClosed {
            onPeerClosed = nil
            tell()
        }
    }

    /// Runs `body` with `gone` watching for the peer closing its side: a statement nobody waits for can be ended.
    public func whenPeerCloses(_ gone: (() -> Void)?) {
        onPeerClosed = gone
        if peerClosed, let gone {
            onPeerClosed = nil
            gone()
        }
    }

    /// The kernel's buffer is empty: wait for the next edge, unless the end is all that is left to come.
    func becomeDrained() { readable = peerClosed }

    // MARK: - Waiting

    /// Until there is something to read, the deadline (monotonic nanoseconds), or an interruption.
    public func waitReadable(deadline: UInt64 = .max, interruptible: Bool = false) async -> Wake {
        if interruptible && (interrupted || nudged) {
            nudged = false
            return .interrupted
        }
        if readable || !isOpen { return .ready }
        // Beside another task that waits for the same (a relay's writer whose cipher wants to read): it looks again a little later.
        guard unsafe reader == nil else {
            await loop.sleep(nanos: ReactorLimits.secondWaitNanos)
            return .ready
        }
        self.deadline = deadline
        readerMayBeInterrupted = interruptible
        arm()
        let wake = await unsafe withUnsafeContinuation { unsafe reader = $0 }
        self.deadline = .max
        eagerReads.rested()
        return wake
    }

    /// Whether to try a read although no edge has come.
    func triesEagerly(interruptible: Bool) -> Bool {
        guard !readable, isOpen, !(interruptible && interrupted) else { return false }
        return eagerReads.tries()
    }

    func waitWritable() async {
        if writable || !isOpen { return }
        guard unsafe writer == nil else { return await loop.sleep(nanos: ReactorLimits.secondWaitNanos) }
        _ = await unsafe withUnsafeContinuation { unsafe writer = $0 }
    }

    private func wakeReader(_ wake: Wake) {
        guard let waiting = unsafe reader else { return }
        unsafe reader = nil
        unsafe waiting.resume(returning: wake)
    }

    private func wakeWriter(_ wake: Wake) {
        guard let waiting = unsafe writer else { return }
        unsafe writer = nil
        unsafe waiting.resume(returning: wake)
    }

    /// One timer a socket: pushed only when none fires early enough, and looking at the deadline when it does.
    private func arm() {
        guard deadline < timerAt else { return }
        timerAt = deadline
        let fires = deadline
        loop.schedule(at: fires) { [weak self] in self?.timerFired(fires) }
    }

    private func timerFired(_ fires: UInt64) {
        guard fires == timerAt else { return }
        timerAt = .max
        guard unsafe reader != nil, deadline != .max else { return }
        if deadline <= loop.nowNanos { wakeReader(.timedOut) } else { arm() }
    }

    // MARK: - From any thread

    /// Ends interruptible waits now and later: the way to tell an idle connection that the server stops.
    public func interrupt() {
        loop.execute {
            self.interrupted = true
            if self.readerMayBeInterrupted { self.wakeReader(.interrupted) }
        }
    }

    public var isInterrupted: Bool { interrupted }

    /// Ends one interruptible wait, this one or the next: there is something to send.
    public func nudge() {
        loop.execute {
            if self.readerMayBeInterrupted, self.isWaiting { self.wakeReader(.interrupted) } else { self.nudged = true }
        }
    }

    private var isWaiting: Bool { unsafe reader != nil }

    /// Closes without ceremony: reads see the end, writes fail.
    public func abort() {
        loop.execute { self.close() }
    }

    /// Closes. Waiting tasks wake; later reads see the end and later writes fail.
    public func close() {
        guard isOpen else { return }
        if !resetsOnClose {
            tls?.shutdown()
            linger()
        }
        tls = nil
        loop.unregister(descriptor)
        _ = Glibc.close(descriptor)
        descriptor = -1
        onPeerClosed = nil
        loop.connectionClosed()
        wakeReader(.ready)
        wakeWriter(.ready)
    }

    /// Lets the connection go on without this process: whoever has another descriptor of it has it alone. The peer notices nothing.
    public func leave() {
        guard isOpen else { return }
        loop.unregister(descriptor)
        _ = Glibc.close(descriptor)
        descriptor = -1
        onPeerClosed = nil
        loop.connectionClosed()
        wakeReader(.ready)
        wakeWriter(.ready)
    }

    /// Closing with unread bytes makes the kernel send a reset, which may overtake our last message.
    private func linger() {
        _ = Glibc.shutdown(descriptor, Int32(SHUT_WR))
        var left = ReactorLimits.lingerBytesMax
        while left > 0 {
            let got = unsafe withUnsafeTemporaryAllocation(byteCount: 4_096, alignment: 8) { unsafe recv(descriptor, $0.baseAddress, 4_096, 0) }
            if got <= 0 { return }
            left -= got
        }
    }
}
