internal import CLinux
internal import Platform
internal import Synchronization

/// A number that two threads look at, in a cache line of its own. Whoever makes it frees it.
@safe
struct SharedCounter: BitwiseCopyable, @unchecked Sendable {
    private let place: UnsafeMutablePointer<Atomic<Int>>

    init() {
        let line = UnsafeMutableRawPointer.allocate(byteCount: 128, alignment: 128)
        unsafe place = unsafe line.bindMemory(to: Atomic<Int>.self, capacity: 1)
        unsafe place.initialize(to: Atomic(0))
    }

    func free() { unsafe place.deallocate() }

    @inline(__always)
    var value: Int { unsafe place.pointee.load(ordering: .acquiring) }

    @inline(__always)
    func store(_ value: Int) { unsafe place.pointee.store(value, ordering: .releasing) }

    @inline(__always)
    var valueFenced: Int { unsafe place.pointee.load(ordering: .sequentiallyConsistent) }

    /// In one order with what other threads store this way and then load.
    @inline(__always)
    func storeFenced(_ value: Int) { unsafe place.pointee.store(value, ordering: .sequentiallyConsistent) }

    @inline(__always)
    func add(_ value: Int) { unsafe place.pointee.add(value, ordering: .acquiringAndReleasing) }

    /// Waits until `isDone` says so: for a moment on the processor, then letting others go first.
    @inline(__always)
    static func wait(_ isDone: () -> Bool) {
        var spins = 0
        while !isDone() {
            spins += 1
            if spins > 4_000 { Cores.yield() } else { lbx_spin_pause() }
        }
    }
}
