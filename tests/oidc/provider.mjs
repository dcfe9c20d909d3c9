// A real OpenID Connect provider on loopback. Its host name differs from Belfry's, so that the
// browser applies its cross-site cookie rules.
import { generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import Provider from 'oidc-provider';

export const CLIENT = { id: 'belfry', secret: 'planted:client+secret/%20' };
const SCOPE = 'openid profile email';

export function newKey(alg) {
  const [type, options] = { ES256: ['ec', { namedCurve: 'P-256' }], EdDSA: ['ed25519'] }[alg] ?? [
    'rsa',
    { modulusLength: 2048 },
  ];
  return generateKeyPairSync(type, options).privateKey;
}

/** Changes an RS256 token and signs it again. */
function rewritten(token, { header, claims, key }) {
  const parts = token.split('.');
  const text = [header, claims]
    .map((change, i) => ({ ...JSON.parse(Buffer.from(parts[i], 'base64url')), ...change }))
    .map((json) => Buffer.from(JSON.stringify(json)).toString('base64url'))
    .join('.');
  return `${text}.${sign('sha256', Buffer.from(text), key).toString('base64url')}`;
}

/** Replaces the package's own pages, which load fonts from the internet. */
async function interact(provider, request, response) {
  const accountId = new URL(request.url, provider.issuer).searchParams.get('account');
  if (!accountId) {
    response.setHeader('Content-Type', 'text/html');
    return response.end(
      '<form><input name=account aria-label=Account><button>Continue</button></form>',
    );
  }
  const grant = new provider.Grant({ accountId, clientId: CLIENT.id });
  grant.addOIDCScope(SCOPE);
  await provider.interactionFinished(request, response, {
    login: { accountId },
    consent: { grantId: await grant.save() },
  });
}

const settings = (belfry, accounts, alg, key) => ({
  clients: [
    {
      client_id: CLIENT.id,
      client_secret: CLIENT.secret,
      redirect_uris: [belfry + '/api/v1/belfry/oidc/callback'],
      post_logout_redirect_uris: [belfry + '/'],
      id_token_signed_response_alg: alg,
    },
  ],
  jwks: { keys: [{ ...key.export({ format: 'jwk' }), kid: randomUUID() }] },
  pkce: { required: () => true },
  claims: { profile: ['preferred_username', 'groups'], email: ['email', 'email_verified'] },
  cookies: { keys: ['test'], long: { sameSite: 'lax' } },
  ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
  findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...accounts[sub] }) }),
  renderError: (ctx, out) => {
    ctx.body = out;
  },
  features: {
    devInteractions: { enabled: false },
    rpInitiatedLogout: {
      logoutSource: (ctx, form) => {
        ctx.body = `${form}<button form=op.logoutForm name=logout value=yes>Confirm</button>`;
      },
    },
  },
});

/** `rotate` starts it with a new key. `fault` alters the ID tokens. `hangs` stops its responses. */
export async function startProvider(accounts) {
  let provider;
  const server = createServer((request, response) => {
    if (self.hangs) return void self.waiting++;
    if (request.url.startsWith('/interaction/')) return interact(provider, request, response);
    return provider.callback()(request, response);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const self = {
    issuer: `http://localhost:${server.address().port}`,
    fault: null,
    hangs: false,
    waiting: 0,
    rotate(belfry, alg) {
      const key = newKey(alg);
      provider = new Provider(self.issuer, settings(belfry, accounts, alg, key));
      provider.use(async (ctx, next) => {
        await next();
        if (self.fault && ctx.body?.id_token)
          ctx.body.id_token = rewritten(ctx.body.id_token, { key, ...self.fault });
      });
    },
    stop() {
      server.close();
      server.closeAllConnections();
    },
  };
  return self;
}
