// Importing this stands in for the alias table that the server sends.
import { setAliases } from '../../src/lib/entity.ts';

setAliases({
  service: ['service_name', 'service', 'app'],
  service_namespace: ['service_namespace'],
  environment: ['deployment_environment', 'environment', 'env'],
  host: ['host_name', 'hostname', 'host', 'node'],
  instance: ['instance'],
  job: ['job'],
});
