// The executable: arguments in, exit code out. What the commands do lives in Leibrix and in Commands/.
//
// Exit codes: 0 done, 1 the work failed, 2 the arguments or the configuration are wrong.
internal import DatasetEngine
internal import Leibrix

ConnectHooks.install()
// Not a command for people: a server starts it to read a source (see LoaderMain).
if Invocation.words.dropFirst().first == "loader", !Invocation.words.contains("--help") {
    // Without a server at the other end the command says what it is.
    if LoaderProcess.run() == 0 { endProcess(0) }
}
LoaderMain.isKnownHere()
endProcess(await CommandLineTool.run(Array(Invocation.words.dropFirst())))
