internal import Glibc
internal import Platform

/// Owns memory for trivial elements. Its buffer is valid while the storage is referenced.
final class Storage<Element>: @unchecked Sendable {
    let buffer: Buffer<Element>
    /// The memory, unless it is the allocator's.
    private let mapping: ReservedMemory?

    /// Large zeroed blocks cost nothing until they are written.
    init(count: Int, zeroed: Bool = false) {
        let bytes = max(count * MemoryLayout<Element>.stride, 16)
        let address = unsafe zeroed ? calloc(bytes, 1) : malloc(bytes)
        precondition(unsafe address != nil, "out of memory")
        (buffer, mapping) = (unsafe Buffer(address, count: count), nil)
    }

    /// Zeroed memory that is read at random, where small pages would miss the TLB at each access. A large block asks for
    /// huge pages. It is mapped by itself, since in the allocator's heap that advice would outlive it.
    init(scatteredCount count: Int) {
        let bytes = max(count * MemoryLayout<Element>.stride, 16)
        let mapping = bytes >= KernelLimits.hugePagesBytesMin ? try? ReservedMemory(bytes: bytes) : nil
        if let mapping { unsafe madvise(mapping.base, mapping.count, MADV_HUGEPAGE) }
        let address: UnsafeMutableRawPointer? = unsafe mapping?.base ?? calloc(bytes, 1)
        precondition(unsafe address != nil, "out of memory")
        self.mapping = mapping
        buffer = unsafe Buffer(address, count: count)
    }

    convenience init(copying source: Buffer<Element>) {
        self.init(count: source.count)
        buffer.copy(from: source)
    }

    deinit { if mapping == nil { unsafe free(buffer.base) } }

    var bytes: Int { buffer.count * MemoryLayout<Element>.stride + 64 }
}

/// The working memory of a computation, charged to the tenant and freed at once. Any worker may allocate.
final class Arena: @unchecked Sendable {
    private struct State {
        var blocks: [any Sendable] = []
        var used: Int = 0
        var reserved: Int = 0
    }

    private let host: Host
    private let state: Lock<State> = Lock(State())

    init(_ host: Host) { self.host = host }

    deinit {
        let reserved = state.withLock { $0.reserved }
        if reserved > 0 { try? host.reserve(-reserved) }
    }

    func allocate<Element>(_ type: Element.Type = Element.self, count: Int, zeroed: Bool = false) throws(KernelError)
        -> Buffer<Element>
    {
        try charge(count * MemoryLayout<Element>.stride)
        let storage = Storage<Element>(count: count, zeroed: zeroed)
        state.withLock { $0.blocks.append(storage) }
        return storage.buffer
    }

    /// Counts memory that the computation holds elsewhere.
    func charge(_ bytes: Int) throws(KernelError) {
        let missing = state.withLock { state in
            state.used += bytes
            guard state.used >= KernelLimits.reservationBytes else { return 0 }
            return exchange(&state.used, with: 0)
        }
        guard missing > 0 else { return }
        try host.reserve(missing)
        state.withLock { $0.reserved += missing }
    }
}
