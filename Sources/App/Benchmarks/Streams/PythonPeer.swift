// Stream engines of PyPI, in a Python of their own (scripts/setup --bench). A script prints one line of JSON at its end.
internal import Base
internal import Foundation

struct PythonPeer {
    private let python: String
    private let folder: String

    /// nil, and said so, where it is not installed.
    init?(_ context: BenchContext, module: String, folder: String) {
        python = "\(FileManager.default.currentDirectoryPath)/.deps/venv-bench/bin/python"
        self.folder = folder
        guard FileManager.default.isExecutableFile(atPath: python),
            (try? ChildProcess.output(python, ["-c", "import \(module)"], folder: folder)) != nil
        else {
            context.progress("LEFT OUT: \(module) is not installed; scripts/setup --bench does that")
            return nil
        }
    }

    /// Runs a script with arguments and returns the numbers it printed.
    func run(_ script: String, _ arguments: [String]) throws -> [String: Double] {
        let path = "\(folder)/\(UUID().uuidString).py"
        try script.write(toFile: path, atomically: true, encoding: .utf8)
        let output = try ChildProcess.output(python, [path] + arguments, folder: folder)
        guard let line = output.split(separator: "\n").last(where: { $0.hasPrefix("{") }),
            let numbers = try JSONSerialization.jsonObject(with: Data(line.utf8)) as? [String: Double]
        else { throw LeibrixError(.internal, "a peer printed no figures", detail: String(output.suffix(400))) }
        return numbers
    }
}
