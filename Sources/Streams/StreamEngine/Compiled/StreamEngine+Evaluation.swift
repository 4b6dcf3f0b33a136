internal import ExpressionJIT

extension StreamEngine {
    /// How each operator of a running stream evaluates its expressions now, as in `StreamExplanation.evaluation`.
    package func evaluation(of name: String) -> [String?]? {
        enter { streams[name.lowercased()].map(evaluation(of:)) }
    }

    func evaluation(of pipeline: StreamPipeline) -> [String?] {
        pipeline.cores[0].reversed().map { $0.compilableProgram.flatMap(describe) }
    }

    func startCompiling(_ pipeline: StreamPipeline) {
        guard reasonToInterpret == nil else { return }
        for step in pipeline.cores.joined() { step.compilableProgram?.startCompiling() }
    }

    private var reasonToInterpret: String? { usesJIT ? JITKernel.unavailableReason : "stream_jit is off" }

    private func describe(_ program: Program) -> String? {
        if program.length == 0 { return nil }
        if let reason = reasonToInterpret { return "interpreted (\(reason))" }
        if program.segments.contains(where: { $0.state == .pending }) { return "interpreted (compiling)" }
        let failed: Int = program.segments.filter { $0.state == .failed }.reduce(0) { $0 + $1.range.count }
        let compiled: Int = program.compilableRanges.reduce(0) { $0 + $1.count } - failed
        if compiled == 0 { return failed > 0 ? "interpreted (compilation failed)" : "interpreted" }
        return compiled == program.length ? "compiled" : "compiled (\(compiled) of \(program.length) operations)"
    }
}
