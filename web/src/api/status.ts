import { get } from './http.ts';
import type {
  Responses,
  IngestionRejection as Refusal,
  IngestionReceiver as Receiver,
  WalConsumer as Consumer,
  StoreStatus as Store,
  ServerLogLine as OwnLine,
  ServerStatus as Status,
} from './types.ts';

export type { Refusal, Receiver, Consumer, Store, OwnLine, Status };

export const getStatus = (signal?: AbortSignal): Promise<Status> =>
  get<Status>('/api/v1/belfry/status', signal);
export const getReceivers = (signal?: AbortSignal): Promise<Responses['GET receivers']> =>
  get('/api/v1/belfry/receivers', signal);
