// The benchmarks' executable, which `leibrix bench` starts.
//
// Exit codes: 0 all bounds hold, 1 a bound was missed or a benchmark failed, 2 the arguments are wrong.
internal import Base
internal import Benchmarks
internal import Foundation
internal import Leibrix

do {
    exit(try BenchProgram.run(Array(CommandLine.arguments.dropFirst())))
} catch {
    let failure = error as? LeibrixError ?? LeibrixError(.internal, "the benchmark failed: \(error)")
    var text = "leibrix: \(failure.message) (\(failure.code.rawValue))\n"
    if let detail = failure.detail { text += "  at: \(detail)\n" }
    if let hint = failure.hint { text += "  hint: \(hint)\n" }
    try? FileHandle.standardError.write(contentsOf: Data(text.utf8))
    exit(failure.code == .configuration ? 2 : 1)
}
