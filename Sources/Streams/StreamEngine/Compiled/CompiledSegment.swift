// Consecutive instructions of a program that run as one kernel. The compiler's thread writes the kernels once and then
// publishes `state`; everything else belongs to the thread that runs the program.
internal import ExpressionJIT
internal import Glibc
internal import Platform
internal import Synchronization

final class CompiledSegment: @unchecked Sendable {
    enum State: UInt8, AtomicRepresentable { case pending, ready, failed }

    static let compiler: BlockingPool = BlockingPool(name: "stream-jit", threads: 1)

    let range: Range<Int>
    /// Chunks that the kernels evaluated.
    private(set) var chunks: Int = 0
    private let plan: KernelPlan
    private let published: Atomic<State> = Atomic(.pending)
    private var plain: JITKernel?
    private var nullable: JITKernel?
    /// The inputs' registers, then the outputs'.
    private let operands: [Int]
    private let inputCount: Int
    private let addresses: Lane<UInt>
    private let noNulls: Lane<UInt8>
    private let arena: Arena = Arena()

    init(_ plan: KernelPlan, range: Range<Int>) {
        (self.plan, self.range) = (plan, range)
        operands = plan.inputs + plan.outputs
        inputCount = plan.inputs.count
        addresses = arena.lane(UInt.self, count: operands.count * 2)
        noNulls = arena.lane(UInt8.self, count: StreamLimits.chunkRowsMax)
        Self.compiler.start { [weak self] in self?.compile() }
    }

    var state: State { published.load(ordering: .acquiring) }

    private func compile() {
        plain = JITKernel.compile(plan, hasNulls: false)
        nullable = JITKernel.compile(plan, hasNulls: true)
        published.store(plain != nil && nullable != nil ? .ready : .failed, ordering: .releasing)
    }

    /// False if the interpreter has to evaluate these instructions: there is no code yet, or a row may have an error.
    func run(_ registers: Lane<Vector>, _ count: Int) -> Bool {
        guard state == .ready else { return false }
        var hasNulls: Bool = false
        for index in 0..<operands.count {
            let vector: Vector = registers[operands[index]]
            let isOutput: Bool = index >= inputCount
            if isOutput { vector.nulls.bytes.zero(count: count) } else if vector.hasNulls { hasNulls = true }
            addresses[index * 2] = vector.data.address
            addresses[index * 2 + 1] = (isOutput || vector.hasNulls ? vector.nulls : noNulls).bytes.address
        }
        guard let kernel = hasNulls ? nullable : plain, unsafe kernel.run(addresses.base, rows: count) else {
            return false
        }
        for index in inputCount..<operands.count {
            let nulls: Lane<UInt8> = registers[operands[index]].nulls
            registers[operands[index]].hasNulls = unsafe memchr(nulls.base, 1, count) != nil
        }
        chunks += 1
        return true
    }
}
