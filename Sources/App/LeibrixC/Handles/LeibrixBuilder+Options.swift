internal import Base
internal import Leibrix
internal import Platform

extension LeibrixBuilder {
    /// Applies an option of `leibrix_set_option`.
    func option(_ name: String, _ text: String) throws(LeibrixError) -> LeibrixBuilder {
        func valid<T>(_ value: T?, _ wanted: String, if test: (T) -> Bool = { _ in true }) throws(LeibrixError) -> T {
            if let value, test(value) { return value }
            throw LeibrixError(.invalidOption, "option \"\(name)\" does not take '\(text)'", hint: "Give \(wanted).")
        }
        switch name {
        case "memory": return memory(bytes: try valid(Quantity.bytes(text), "64MB or more") { $0 >= 64_000_000 })
        case "threads": return threads(try valid(Int(text), "1 to 1024", if: (1...1_024).contains))
        case "log_level": return logLevel(try valid(LogLevel(name: text.lowercased()), "debug, info, warning or error"))
        case "checkpoint_interval":
            let interval = try valid(Quantity.milliseconds(text), "a duration such as 10s") { $0 > 0 }
            return checkpoints(every: .milliseconds(interval))
        case _ where name.hasPrefix("variable."): return variable(String(name.dropFirst("variable.".count)), text)
        default:
            throw LeibrixError(
                .invalidOption, "there is no option \"\(name)\"",
                hint: "The options are memory, threads, checkpoint_interval, log_level and variable.NAME.")
        }
    }
}
