internal import CScanKernels

enum KernelError: Error {
    /// A call of the host has failed: the statement was cancelled, met a limit, or an expression failed.
    case hostFailed
    /// A sum does not fit 128 bits.
    case overflow
}

/// The query engine, which lends its threads, evaluates expressions and takes the results.
@safe
struct Host: @unchecked Sendable {
    private let native: lbx_kernel_host
    let workers: Int
    /// No client waits for this run, and it is no further use of what it reads.
    let isWarmUp: Bool

    init(_ native: lbx_kernel_host) {
        unsafe self.native = unsafe native
        workers = unsafe Int(native.workers)
        isWarmUp = unsafe native.is_warm_up
    }

    /// Asks for a warm-up to build what would delay this run. If there will be none, the run builds it itself.
    func defersBuild() -> Bool { unsafe native.defer_build(native.context) }

    private func require(_ succeeded: Bool) throws(KernelError) { if !succeeded { throw .hostFailed } }

    func enter(scan: Int, rows: Int) throws(KernelError) {
        try require(unsafe native.enter(native.context, scan, rows))
    }

    func reserve(_ bytes: Int) throws(KernelError) { try require(unsafe native.reserve(native.context, Int64(bytes))) }

    func evaluate(_ expression: Int, _ block: Block, scan: Int, worker: Int, arguments: [Values], into values: Values)
        throws(KernelError)
    {
        let given = unsafe arguments.map {
            unsafe lbx_kernel_argument(values: $0.memory.base, nulls: $0.hasNulls ? $0.nulls.base : nil)
        }
        try require(
            unsafe native.evaluate(
                native.context, worker, expression, scan, block.start, block.list?.base, block.count, given,
                values.memory.base, values.nulls.base))
    }

    func emit(step: Int?, _ columns: [ResultColumn], count: Int) throws(KernelError) {
        let results = unsafe columns.map {
            unsafe lbx_kernel_result(
                values: $0.values.viewed(as: lbx_kernel_value.self).base, nulls: $0.nulls.base,
                extras: $0.extras.base)
        }
        try require(unsafe native.emit(native.context, Int64(step ?? -1), count, results))
    }

    /// The answer of a lookup.
    func emit(rows: Buffer<UInt32>, ofScan scan: Int) throws(KernelError) { try emit(rows, step: scan, count: 1) }

    /// One value, which has the address and the count of the elements.
    func emit<Element>(_ elements: Buffer<Element>, step: Int, count: Int) throws(KernelError) {
        let list = unsafe lbx_kernel_value(low: UInt64(UInt(bitPattern: elements.base)), high: UInt64(elements.count))
        let succeeded: Bool = unsafe withUnsafePointer(to: list) { value in
            var result = unsafe lbx_kernel_result(values: value, nulls: nil, extras: nil)
            return unsafe native.emit(native.context, Int64(step), count, &result)
        }
        try require(succeeded)
    }

    func emit(_ numbering: lbx_kernel_numbering) throws(KernelError) {
        try unsafe withUnsafePointer(to: numbering) { (address) throws(KernelError) in
            try unsafe emit(Buffer<UInt8>(address, count: 1), step: Int(LBX_EMITS_NUMBERING), count: 1)
        }
    }

    func emit(hashedKeys: Int) throws(KernelError) {
        try require(unsafe native.emit(native.context, Int64(LBX_EMITS_HASHED_KEYS), hashedKeys, nil))
    }

    /// Calls `task` once for each index, with the number of its worker, until it returns false.
    func parallel(_ count: Int, workers: Int, _ task: (Int, Int) -> Bool) -> Bool {
        final class Box {
            let task: (Int, Int) -> Bool
            init(_ task: @escaping (Int, Int) -> Bool) { self.task = task }
        }
        return withoutActuallyEscaping(task) { task in
            let box = Box(task)
            defer { extendLifetime(box) }
            return unsafe native.parallel(
                native.context, count, workers,
                { box, index, worker in
                    unsafe Unmanaged<Box>.fromOpaque(box.unsafelyUnwrapped).takeUnretainedValue().task(index, worker)
                }, Unmanaged.passUnretained(box).toOpaque())
        }
    }
}

/// A key or a measure for each group of a result. Integers fill a value; a double is in its low half.
struct ResultColumn {
    let values: Buffer<Int128>
    let nulls: Buffer<Bool>
    /// What a quantile and moments have besides: see lbx_kernel_result.
    let extras: Buffer<Double>

    init(count: Int, extraDoubles: Int = 0, _ arena: Arena) throws(KernelError) {
        extras = extraDoubles > 0 ? try arena.allocate(count: count * extraDoubles) : Buffer()
        (values, nulls) = (try arena.allocate(count: count), try arena.allocate(count: count, zeroed: true))
    }
}
