import { useState } from "react";
import { ErrorNote, Field, Form } from "../components/basics";
import { Failure, request, setAuthorization } from "../lib/api";
import { useAction, useLoad } from "../lib/hooks";
import { Provider, signInWithPassword, startSignIn } from "../lib/signIn";

interface Methods { tokens: boolean; provider: Provider | null }

export function Login({ reason, connect }: { reason?: Failure; connect: () => Promise<void> }) {
  const methods = useLoad<Methods>(async () => (await request("GET", "/auth/sso")).json(), []);
  const [usesToken, setUsesToken] = useState(false);
  const action = useAction();
  const provider = methods.data?.provider;

  function submit({ user, password, token }: Record<string, string>) {
    if (usesToken) setAuthorization(`Bearer ${token.trim()}`);
    action.run(() => usesToken ? connect() : signInWithPassword(user, password).then(connect));
  }

  return (
    <main className="login card stack">
      <h1 className="brand"><img src="icon.svg" alt="" />Sign in to Leibrix</h1>
      <ErrorNote error={action.error ?? reason ?? methods.error} />
      <Form onSubmit={submit}>
        {usesToken ? <Field label="Token" name="token" type="password" autoComplete="off" required autoFocus /> : (
          <>
            <Field label="User" name="user" autoComplete="username" required autoFocus />
            <Field label="Password" name="password" type="password" autoComplete="current-password" />
          </>
        )}
        <button className="primary" disabled={action.isBusy}>Sign in</button>
      </Form>
      {provider && <button onClick={() => action.run(() => startSignIn(provider))}>Use single sign-on</button>}
      {methods.data?.tokens && (
        <button className="link" onClick={() => setUsesToken(!usesToken)}>
          Use a {usesToken ? "password" : "token"}
        </button>
      )}
    </main>
  );
}
