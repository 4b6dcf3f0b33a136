/// The constants of `column IN (…)`.
struct ValueSet<Key: InternedKey> {
    let keys: [Key]
    private let table: Interner<Key>?

    init(_ keys: [Key]) {
        self.keys = keys
        guard keys.count > KernelLimits.comparedValuesMax else {
            table = nil
            return
        }
        let table = Interner<Key>()
        let scratch = (Storage<Key>(count: keys.count), Storage<UInt64>(count: keys.count))
        let ids = Storage<UInt32>(count: keys.count)
        defer { extendLifetime((scratch, ids)) }
        for index in keys.indices { scratch.0.buffer[index] = keys[index] }
        table.intern(scratch.0.buffer, hashes: scratch.1.buffer, into: ids.buffer)
        self.table = table
    }

    func test(_ values: Buffer<Key>, into passing: Buffer<Bool>) {
        if let table {
            for index in passing.indices { passing[index] = table.contains(values[index]) }
            return
        }
        passing.fill(false)
        for key in keys {
            for index in passing.indices where values[index].matches(key) { passing[index] = true }
        }
    }
}
