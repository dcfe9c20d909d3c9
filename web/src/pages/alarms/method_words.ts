// How the options of notification methods are shown. The server says which there are; what is not known here is shown
// under its own name. Pure.
import type { MethodType } from '../../api/notify.ts';

type Option = MethodType['options'][number];
const TITLES: Record<string, string> = {
  template: 'Message template',
  content_type: 'Content type',
  authorization: 'Authorization header',
  auth_token: 'X-Auth-Token header',
  subject: 'Subject',
  from: 'From',
  server: 'SMTP server',
  security: 'Encryption',
  user: 'Username',
  url: 'Server address',
  issue_type: 'Issue type',
  reopen: 'Transition to reopen an issue',
  send_resolved: 'Also notify when an alarm group is resolved',
};
export const optionTitle = (o: Option): string => {
  const plain = o.name.replace(/_/g, ' ');
  return TITLES[o.name] ?? plain.charAt(0).toUpperCase() + plain.slice(1);
};
/** An option that is true unless it is switched off, as its hint says. */
export const isFlag = (o: Option): boolean =>
  /^(send_|use_)|^(true|false)\b/.test(o.name) || /^(true|false)\b/.test(o.hint);
/** What a method of this type usually needs; the others are folded away. */
const NEEDED: Record<string, readonly string[]> = {
  WEBHOOK: ['authorization'],
  SLACK: ['channel', 'token'],
  JIRA: ['user', 'password'],
  TELEGRAM: ['token'],
  NTFY: ['token'],
  ALERTMANAGER: ['authorization'],
};
export const isNeeded = (type: string, o: Option): boolean => !!NEEDED[type]?.includes(o.name);
const TYPE_TITLES: Record<string, string> = {
  PAGERDUTY: 'PagerDuty',
  TEAMS: 'Microsoft Teams',
  NTFY: 'ntfy',
};
export const typeTitle = (type: string): string =>
  TYPE_TITLES[type] ?? type.charAt(0) + type.slice(1).toLowerCase();
