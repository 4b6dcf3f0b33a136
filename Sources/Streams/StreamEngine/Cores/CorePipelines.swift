/// A stream's operators, once per core. Each worker builds its own on its thread, so that their memory is local to it.
struct CorePipelines {
    let direct: DirectOutput
    /// Cores 1 and up.
    let workers: [CoreWorker]
    let built: [PipelineBuilder]
    /// By core, then by input.
    let inputs: [[CoreInput]]

    /// `keys`, by input, are the columns that decide a row's core. `make` builds the operators before an output.
    init(
        _ node: PlanNode, keys: [[Int]], cores: Int, outlet: Outlet,
        make: @escaping (PlanNode, Operator) -> PipelineBuilder
    ) {
        let kinds: [[LaneKind]] = StreamPipeline.inputKinds(node)
        var built: [PipelineBuilder] = []
        var inputs: [[CoreInput]] = []
        func build(_ core: Int, _ output: Operator) {
            let builder: PipelineBuilder = make(node, output)
            built.append(builder)
            inputs.append(
                keys.indices.map {
                    CoreInput(core: core, of: cores, keys: keys[$0], kinds: kinds[$0], head: builder.heads[$0].head)
                })
        }
        direct = DirectOutput(outlet)
        build(0, direct)
        workers = (1..<cores).map { core in
            let worker: CoreWorker = CoreWorker(core: core, output: OutputBuffer(node.kinds))
            worker.perform { build(core, worker.output) }
            worker.inputs = inputs[core]
            return worker
        }
        (self.built, self.inputs) = (built, inputs)
    }
}
