// The ids of one dictionary as those of another. Columns that are joined or merged become one key domain this way: the
// dictionary of the larger relation takes the other's values, and each is hashed once, when a statement first meets it.
//
// As in lbx_kernel_ids.h, ids count from 1 here, and 0 is NULL.
internal import CScanKernels
internal import Synchronization

final class IdTranslation: @unchecked Sendable {
    /// Weak, since either dictionary may be evicted without the other.
    private(set) weak var target: ValueDictionary?
    /// The target takes the values that it lacks.
    private let addsValues: Bool
    /// By the source's id; 0 where it is not known yet.
    private var table: Storage<UInt32> = Storage(count: 1, zeroed: true)
    private let mutex: Mutex<Void> = Mutex(())
    private let tableBytes: Atomic<Int> = Atomic(0)

    init(to target: ValueDictionary, addsValues: Bool) { (self.target, self.addsValues) = (target, addsValues) }

    var bytes: Int { tableBytes.load(ordering: .relaxed) }

    /// Returns how many values it has hashed.
    func translate(_ ids: Buffer<UInt32>, of source: ValueDictionary, into result: Buffer<UInt32>) -> Int {
        guard let target else { preconditionFailure("a translation is used while its target is held") }
        return mutex.withLock { _ in
            grow(toHold: source.size.count + 1)
            let table = table.buffer
            var unknown = 0
            for index in ids.indices {
                result[index] = table[id: ids[index]]
                unknown &+= result[index] == 0 && ids[index] != 0 ? 1 : 0
            }
            guard unknown > 0 else { return 0 }
            let hashed = learn(ids, atMost: unknown, from: source, to: target)
            for index in ids.indices { result[index] = table[id: ids[index]] }
            return hashed
        }
    }

    private func grow(toHold count: Int) {
        guard count > table.buffer.count else { return }
        // A dictionary grows with each append, which should not make a copy each time.
        let larger = Storage<UInt32>(count: count + count / 8, zeroed: true)
        larger.buffer.copy(from: table.buffer)
        table = larger
        tableBytes.store(larger.bytes, ordering: .relaxed)
    }

    private func learn(
        _ ids: Buffer<UInt32>, atMost: Int, from source: ValueDictionary, to target: ValueDictionary
    ) -> Int {
        let (table, listed) = (table.buffer, Storage<UInt32>(count: atMost))
        var count = 0
        for index in ids.indices where ids[index] != 0 && table[id: ids[index]] == 0 {
            (listed.buffer[count], table[id: ids[index]]) = (ids[index], LBX_ABSENT_ID)
            count &+= 1
        }
        let step = min(count, KernelLimits.blockRows)
        let (memory, nulls) = (Storage<Int128>(count: step), Storage<Bool>(count: step))
        let (hashes, found) = (Storage<UInt64>(count: step), Storage<UInt32>(count: step))
        defer { extendLifetime((listed, memory, nulls, hashes, found)) }
        var values = Values(memory: memory.buffer, nulls: nulls.buffer)
        for start in stride(from: 0, to: count, by: step) {
            let wanted = listed.buffer.slice(start, count: min(step, count - start))
            let own = found.buffer.prefix(wanted.count)
            source.gather(wanted, from: 1, into: &values)
            if addsValues {
                target.borrow(values, hashes: hashes.buffer, into: own)
            } else {
                target.find(values, hashes: hashes.buffer, into: own)
            }
            for index in own.indices where own[index] != LBX_ABSENT_ID { table[id: wanted[index]] = own[index] &+ 1 }
        }
        return count
    }
}

extension lbx_kernel_domain {
    /// Retains the dictionary for the host.
    init(_ dictionary: ValueDictionary, isStored: Bool) {
        let size = dictionary.size
        unsafe self.init(
            dictionary: Unmanaged.passRetained(dictionary).toOpaque(), is_stored: isStored, count: UInt64(size.count),
            bytes: UInt64(size.bytes),
            release: { unsafe Unmanaged<ValueDictionary>.fromOpaque($0.unsafelyUnwrapped).release() },
            translate: { source, target, isKept, ids, count, result in
                let from = unsafe Unmanaged<ValueDictionary>.fromOpaque(source.unsafelyUnwrapped).takeUnretainedValue()
                let to = unsafe Unmanaged<ValueDictionary>.fromOpaque(target.unsafelyUnwrapped).takeUnretainedValue()
                let translation = isKept ? from.translation(to: to) : IdTranslation(to: to, addsValues: false)
                return unsafe translation.translate(
                    Buffer(ids, count: count), of: from, into: Buffer(result, count: count))
            })
    }
}
