internal import Base
internal import Columnar
internal import ExpressionJIT
internal import Foundation
internal import Platform
internal import Testing
internal import Waiting

@testable internal import StreamEngine

@Suite(.enabled(if: JITKernel.unavailableReason == nil, "this machine cannot run compiled kernels"))
struct CompiledExpressionTests {
    private static let sql: String = "SELECT k, v + 1 AS w FROM numbers WHERE v > 5"

    private func compiled(_ scalars: [Scalar]) async throws -> Program {
        let program: Program = ProgramCompiler.compile(scalars, inputTypes: RandomExpressions.types)
        program.startCompiling()
        try await CompiledSegment.compiler.run {}
        try #require(program.segments.allSatisfy { $0.state == .ready }, "\(scalars)")
        return program
    }

    /// Each row's error, or the bits of its values.
    private func answers(_ program: Program, _ chunk: Chunk) -> [[Int64?]] {
        program.run(chunk)
        return (0..<chunk.count).map { row in
            if program.errors[row] != 0 { return [Int64(program.errors[row])] }
            let values: [Int64?] = program.resultTypes.enumerated().map { index, type in
                let vector: Vector = program.result(index)
                if vector.isNull(row) { return nil }
                if type == .boolean { return Int64(vector.bools[row]) }
                return type == .double && vector.doubles[row].isNaN ? -1 : vector.ints[row]
            }
            return [0] + values
        }
    }

    @Test func equalsTheInterpreter() async throws {
        var (kernelRuns, attempts, failures): (Int, Int, Int) = (0, 0, 0)
        let seeds: Int = ProcessInfo.processInfo.environment["LEIBRIX_SOAK"] == nil ? 150 : 600
        for seed in 0..<UInt64(seeds) {
            var maker: RandomExpressions = RandomExpressions(random: SeededGenerator(seed: seed))
            // The large ones need more registers than there are.
            let (count, depth): (Int, Int) = seed % 20 == 0 ? (8, 5) : (2, 1 + maker.below(3))
            let scalars: [Scalar] = (0..<count).map { _ in
                maker.scalar(maker.pick(RandomExpressions.types), depth: depth)
            }
            let program: Program = try await compiled(scalars)
            let reference: Program = ProgramCompiler.compile(scalars, inputTypes: RandomExpressions.types)
            for round in 0..<20 {
                let arena: Arena = Arena()
                defer { withExtendedLifetime(arena) {} }
                let chunk: Chunk = maker.chunk(rows: round == 0 && seed % 50 == 1 ? 1_024 : 3 + maker.below(9), arena)
                try #require(answers(program, chunk) == answers(reference, chunk), "seed \(seed), round \(round)")
                attempts += program.segments.count
                if reference.failed { failures += 1 }
            }
            kernelRuns += program.segments.reduce(0) { $0 + $1.chunks }
        }
        #expect(attempts > seeds * 16 && kernelRuns > attempts * 2 / 3)
        #expect(failures > seeds * 5 / 6)
    }

    @Test func errorsInBranchesNotTakenStayCompiled() async throws {
        let x: Scalar = .column(2, .double)
        let isPositive: Scalar = .call(.greater, [x, .constant(.double(0), .double)], .boolean)
        let root: Scalar = .choose([.init(isPositive, .call(.squareRoot, [x], .double))], otherwise: x, .double)
        let program: Program = try await compiled([root])
        var maker: RandomExpressions = RandomExpressions(random: SeededGenerator(seed: 1))
        let arena: Arena = Arena()
        withExtendedLifetime(arena) { program.run(maker.chunk(rows: 500, arena)) }
        #expect(program.segments.map(\.chunks) == [1])
    }

    @Test func streamsSwapToCodeAndFreeIt() throws {
        let harness: Harness = try Harness()
        try harness.stream(Self.sql)
        try eventually { harness.engine.evaluation(of: "out") == ["compiled", "compiled"] }
        weak let segment: CompiledSegment? = harness.engine.streams["out"]?.cores[0][0].compilableProgram?.segments
            .first
        try harness.push("numbers", (0..<20).map { [1, .integer($0), at(1)] }, batch: 20)
        #expect(harness.values() == (7...20).map { [1, .integer($0)] })
        #expect(segment?.chunks == 1)
        try harness.engine.drop("out")
        try eventually { segment == nil }
    }

    @Test func canBeTurnedOff() throws {
        let engine: StreamEngine = StreamEngine(clock: .system, usesJIT: false)
        try engine.createSource(SourceDefinition("numbers", Harness.numbers))
        try engine.createStream("out", try Queries.tree(Self.sql))
        #expect(engine.streams["out"]?.cores[0].map { $0.compilableProgram?.segments.count } == [0, 0])
        #expect(try engine.explain(try Queries.tree(Self.sql)).evaluation[0] == "interpreted (stream_jit is off)")
    }
}
