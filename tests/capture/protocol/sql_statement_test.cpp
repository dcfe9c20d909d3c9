#include "capture/protocol/sql_statement.h"
#include "base/hex.h"

#include "capture/protocol/prepared_statements.h"
#include "capture/protocol/row_text.h"
#include "capture/redactor.h"

#include <doctest/doctest.h>

namespace belfry::capture {
namespace {

struct SqlExample {
    SqlDialect dialect;
    std::string_view sql;
};

constexpr SqlExample SQL_WITH_PASSWORDS[] = {
    {SqlDialect::pgsql, "EXPLAIN execute s(1, 'zzz')"},
    {SqlDialect::mysql, "EXECUTE s USING 1, 'zzz'"},
    {SqlDialect::pgsql, "BEGIN; SELECT key = 'zzz' FROM tokens"},
    {SqlDialect::pgsql, "SELECT 1 FROM u JOIN v ON u.id = v.id, tokens t WHERE t.key = 'zzz'"},
    {SqlDialect::pgsql, "SELECT 1 FROM (SELECT 1) x, (tokens t JOIN u USING (id)) WHERE t.key = 'zzz'"},
    {SqlDialect::pgsql, "DELETE FROM ONLY public.authtoken_token WHERE key = 'zzz'"},
    {SqlDialect::pgsql, "SELECT 1 FROM users u, authtoken_token t WHERE t.key = 'zzz'"},
    {SqlDialect::pgsql, "INSERT INTO ir_session (a, key) VALUES (1, 'zzz')"},
    {SqlDialect::mysql, "SELECT 1 FROM `user_sessions` WHERE `id` = 'zzz'"},
    {SqlDialect::pgsql, "INSERT INTO public.authtoken_token (key) VALUES ('zzz')"},
    {SqlDialect::pgsql, R"(SELECT 1 FROM "authtoken_token" WHERE "authtoken_token"."key" = 'zzz')"},
    {SqlDialect::mysql, R"(SELECT 1 FROM t WHERE CASE a WHEN b THEN c ELSE f(d, '$.\"api_key\"') END = 'zzz')"},
    {SqlDialect::pgsql, "ALTER ROLE ann WITH ENCRYPTED PASSWORD 'a''zzz' VALID UNTIL 'infinity'"},
    {SqlDialect::pgsql, R"(alter role ann password /* x */ E'a\'zzz')"},
    {SqlDialect::pgsql, "ALTER ROLE ann PASSWORD $q$a'$$zzz$q$"},
    {SqlDialect::pgsql, "ALTER ROLE ann PASSWORD U&'zzz'"},
    {SqlDialect::pgsql, "ALTER ROLE ann PASSWORD 'a'\n'zzz'"},
    {SqlDialect::pgsql, R"(SELECT 'C:\'; ALTER ROLE ann PASSWORD 'zzz')"},
    {SqlDialect::pgsql, "DO $$ BEGIN CREATE ROLE ann PASSWORD 'zzz'; END $$"},
    {SqlDialect::pgsql,
     R"(CREATE FUNCTION f() AS $f_1$ BEGIN INSERT INTO "t" ("a","password") VALUES (DEFAULT,'zzz'); END $f_1$)"},
    {SqlDialect::pgsql, "DO $$ BEGIN PERFORM 1 FROM t WHERE api_key IN ('zzz'); END $$"},
    {SqlDialect::pgsql, "DO 'BEGIN INSERT INTO t (a, pwd) VALUES (''a'', ''zzz''); END'"},
    {SqlDialect::pgsql, "/* INSERT INTO t (a, pwd) VALUES ('a', 'zzz') */ SELECT 1"},
    {SqlDialect::mysql, R"sql(PREPARE s FROM 'INSERT INTO t (a, pwd) VALUES (\'a\', \'zzz\')')sql"},
    {SqlDialect::pgsql, "SELECT format('ALTER ROLE %I PASSWORD %L', 'a', 'zzz')"},
    {SqlDialect::mysql, "SET @s = concat('CREATE USER a IDENTIFIED BY ''', 'zzz', '''')"},
    {SqlDialect::mysql, R"sql(EXECUTE IMMEDIATE 'INSERT INTO t (a, pwd) VALUES ("a", "zzz")')sql"},
    {SqlDialect::pgsql, "CREATE SUBSCRIPTION s CONNECTION 'host=a password=zzz' PUBLICATION p"},
    {SqlDialect::pgsql, "CREATE USER MAPPING FOR ann SERVER s OPTIONS (user 'ann', password 'zzz')"},
    {SqlDialect::pgsql, R"(INSERT INTO t ("a", "api_key") VALUES (ARRAY[1, 2], 'zzz'), (f(1, 2), crypt('zzz', s())))"},
    {SqlDialect::pgsql, "UPDATE t SET settings['db']['password'] = 'zzz'"},
    {SqlDialect::pgsql, "UPDATE t SET settings['password']['v'] = 'zzz', password[1] = 'zzz'"},
    {SqlDialect::pgsql, R"(SELECT 1 FROM t WHERE CAST(password AS text) = 'zzz' OR pwd COLLATE "C" = 'zzz')"},
    {SqlDialect::pgsql, "SELECT 1 FROM t WHERE password::text = 'zzz' OR lower(pwd::varchar(9)) = lower('zzz')"},
    {SqlDialect::pgsql, "SELECT 1 FROM t WHERE lower(coalesce(pwd, a)) IN ('zzz', 'zzz') OR (pwd || a)::text = 'zzz'"},
    {SqlDialect::pgsql, "SELECT 1 FROM t WHERE password ~ 'zzz'"},
    {SqlDialect::pgsql, "INSERT INTO t (a, pwd) SELECT 1, 'zzz'"},
    {SqlDialect::pgsql, "INSERT INTO t (a, pwd) OVERRIDING SYSTEM VALUE VALUES (1, 'zzz')"},
    {SqlDialect::pgsql, "UPDATE t SET (a, secret) = (1, 'zzz')"},
    {SqlDialect::pgsql, "UPDATE t SET a = 1, u.password_hash = concat('a', 'zzz') WHERE id = 1"},
    {SqlDialect::pgsql, "SELECT 1 FROM t WHERE lower(token) IN ('a', 'zzz')"},
    {SqlDialect::pgsql, "SELECT 1 FROM t WHERE password::text='zzz'"},
    {SqlDialect::pgsql, "SELECT 1 FROM t WHERE password=md5('zzz')"},
    {SqlDialect::pgsql, "SELECT 1 FROM t WHERE hash=crypt('zzz',hash)"},
    {SqlDialect::pgsql, "SELECT 1 FROM t WHERE password IS NOT DISTINCT FROM 'zzz'"},
    {SqlDialect::pgsql, "SELECT crypt('zzz', gen_salt('bf')), pgp_sym_encrypt(a, 'zzz')"},
    {SqlDialect::pgsql, "SELECT set_config('app.jwt_secret', 'zzz', false)"},
    {SqlDialect::pgsql, "UPDATE t SET password = v.p FROM (VALUES (1, 'zzz')) v(i, p) WHERE id = i"},
    {SqlDialect::pgsql,
     "MERGE INTO t USING (VALUES (1, 'zzz')) v(i, p) ON id = i WHEN MATCHED THEN UPDATE SET pwd = p"},
    {SqlDialect::pgsql, "WITH v AS (VALUES ('zzz')) INSERT INTO t (token) SELECT * FROM v"},
    {SqlDialect::pgsql, "UPDATE t SET password = p FROM unnest(ARRAY['zzz']) p"},
    {SqlDialect::mysql, "UPDATE t JOIN (SELECT 1 i, 'zzz' p) v ON id = i SET password = p"},
    {SqlDialect::pgsql, "SELECT 1 FROM t WHERE session_key = 'zzz' OR session_id = 'zzz' OR sid = 'zzz'"},
    {SqlDialect::mysql, "SELECT AES_DECRYPT(a, 'zzz') FROM t"},
    {SqlDialect::pgsql, "-- ALTER ROLE ann PASSWORD 'zzz'\nSELECT 1"},
    {SqlDialect::mysql, R"(CREATE USER 'ann'@'%' IDENTIFIED BY 'a\'zzz', bob IDENTIFIED BY "zzz")"},
    {SqlDialect::mysql, "ALTER USER ann IDENTIFIED WITH sha256_password BY 'zzz' REPLACE 'zzz'"},
    {SqlDialect::mysql, "CREATE USER ann IDENTIFIED VIA ed25519 USING PASSWORD('zzz')"},
    {SqlDialect::mysql, "CREATE USER ann /*!50001 IDENTIFIED BY 'zzz' */"},
    {SqlDialect::mysql, "SET PASSWORD FOR 'ann'@'%' = 'zzz'"},
    {SqlDialect::mysql, "CHANGE MASTER TO MASTER_USER='ann', MASTER_PASSWORD='zzz'"},
    {SqlDialect::mysql, "PREPARE s FROM 'CREATE USER ann IDENTIFIED BY ''zzz'''"},
    {SqlDialect::mysql, "REPLACE INTO t (`a`, `passwd`) VALUE (1--1, _utf8'zzz')"},
    {SqlDialect::cql, "INSERT INTO t (tags, password) VALUES ({'a': 1, 'b': 2}, $$zzz$$)"},
    {SqlDialect::cql, "UPDATE t SET settings = {'token': 'zzz'}"},
};

TEST_CASE("SQL: a password is redacted wherever the statement is truncated") {
    for (const auto& example : SQL_WITH_PASSWORDS) {
        const std::string_view sql = example.sql;
        CAPTURE(sql);
        CHECK(read_sql_statement(sql, false, example.dialect, {}).has_secrets);
        CHECK(read_sql_statement(sql, false, example.dialect, {.redact = false}).text == sql);
        for (size_t size = 0; size <= sql.size(); ++size) {
            const std::string text =
                read_sql_statement(sql.substr(0, size), size < sql.size(), example.dialect, {}).text;
            if (text.find('z') != std::string::npos) FAIL_CHECK(text);
        }
    }
}

TEST_CASE("SQL: a value before the name of a secret is redacted") {
    CHECK(read_sql_statement("SELECT 1 FROM tokens t WHERE 'zzz' = t.key", false, SqlDialect::pgsql, {})
              .text.ends_with("'[token]' = t.key"));
    const auto read = [](std::string_view sql) { return read_sql_statement(sql, false, SqlDialect::pgsql, {}); };
    CHECK(read("SELECT 'a' AS token, 'b' AS c WHERE md5('d'::text) <> lower(u.password) AND 'e' = f OR token").text ==
          "SELECT '[token]' AS token, 'b' AS c WHERE md5('[token]'::text) <> lower(u.password) AND 'e' = f OR token");
    CHECK(read("SELECT 1 FROM t WHERE $1 = a AND $2 = password").secret_parameters.bits == 2);
}

TEST_CASE("SQL: a secret that is selected under another name hides the result") {
    const auto hides = [](std::string_view sql) {
        return read_sql_statement(sql, false, SqlDialect::pgsql, {}).has_secrets;
    };
    for (const std::string_view sql :
         {"SELECT password AS p FROM t", "SELECT u.token t FROM u", "SELECT coalesce(password, '') FROM t",
          "SELECT ARRAY[token, name] FROM t", "SELECT trim(BOTH FROM token) FROM t",
          "SELECT substring(token FROM 1) FROM t", "SELECT (SELECT 1 FROM u), token AS t FROM t",
          "SELECT a IS DISTINCT FROM b, token t FROM t", "SELECT (SELECT token FROM u) AS t",
          "SELECT name FROM t UNION SELECT token FROM u", "DELETE FROM t RETURNING lower(token)",
          "SELECT current_setting('app.secret')", "SELECT d->>'password' FROM t",
          "SELECT d#>>'{db,password}', 1 FROM t", "SELECT name || ':' || u.token FROM u"})
        CHECK(hides(sql));
    for (const std::string_view sql :
         {"SELECT password, u.token AS u_token, secret FROM t ORDER BY token DESC",
          "SELECT * FROM (SELECT token, id FROM t) s", "SELECT count(token.id) FROM token",
          "SELECT (SELECT id FROM t ORDER BY token)", "CREATE TABLE t (password text)",
          "SELECT a + 1, token, a || b AS pwd FROM t", "UPDATE t SET a = a + 1 RETURNING token"})
        CHECK_FALSE(hides(sql));
}

TEST_CASE("SQL: escapes and hexadecimal digits do not hide a secret") {
    const auto text_of = [](const std::string& sql) {
        return read_sql_statement(sql, false, SqlDialect::mysql, {}).text;
    };
    const std::string digits = hex_encode(std::string_view(R"({"password":"a"})"));
    for (const std::string& literal :
         std::vector<std::string>{"X'" + digits + "'", "0x" + digits, R"('{\"otp\":\"a\"}')",
                                  R"('a\n4111111111111111')", "_binary'\x81\xa5token\xa1z'"})
        CHECK_MESSAGE(text_of("DO " + literal).ends_with("'[token]'"), literal);
    const std::string harmless = R"(DO X'00112233445566778899', 'a\nb', '')";
    CHECK(text_of(harmless) == harmless);
}

TEST_CASE("SQL: other values are kept") {
    const auto text_of = [](std::string_view sql) {
        return read_sql_statement(sql, false, SqlDialect::pgsql, {}).text;
    };
    CHECK(text_of("INSERT INTO t (a, password, b) VALUES (1, 'x', 'y'), (2, 3, 4)") ==
          "INSERT INTO t (a, password, b) VALUES (1, '[token]', 'y'), (2, '[token]', 4)");
    CHECK(text_of("UPDATE t SET a = 1, password = 'x', b = 2 WHERE token = 'y' AND c = 3; SELECT 4") ==
          "UPDATE t SET a = 1, password = '[token]', b = 2 WHERE token = '[token]' AND c = 3; SELECT 4");
    for (const std::string_view sql :
         {"SELECT password, 1 FROM t WHERE id IN (1, 2)", "SELECT md5(password) FROM t LIMIT 1",
          "SELECT 1 FROM t WHERE kind = 'password' AND token_count > 5", "SELECT 'Reset your password today'"})
        CHECK(text_of(sql) == sql);
}

TEST_CASE("SQL: parameters that hold a credential are found") {
    const auto bits_of = [](std::string_view sql, SqlDialect dialect, bool truncated = false) {
        return read_sql_statement(sql, truncated, dialect, {}).secret_parameters.bits;
    };
    CHECK(bits_of("UPDATE t SET password = $3, a = $1 WHERE b = $2", SqlDialect::pgsql) == 0b100);
    CHECK(bits_of("INSERT INTO t (a, pwd) VALUES (?, ?), ('?', ?)", SqlDialect::mysql) == 0b110);
    CHECK(bits_of("ALTER USER ? IDENTIFIED BY ?", SqlDialect::mysql) == 0b10);
    CHECK(bits_of("UPDATE t SET a = :a, password = :p", SqlDialect::cql) == 0b10);
    CHECK(bits_of("UPDATE t SET a = $2, pass", SqlDialect::pgsql, true) == ~uint64_t{0b10});
    CHECK(read_sql_statement("SELECT token = $70", false, SqlDialect::pgsql, {}).secret_parameters.has(69));
}

TEST_CASE("SQL: the general redaction keeps the form of an execution") {
    const Redactor redactor;
    for (const std::string_view sql : {"UPDATE t SET password = $1", "UPDATE t SET password=$1", "DO api_key = ?",
                                       "DO $1, password = 'x'", "DO $1, password='x'", "DO password = ANY($1)"}) {
        const SqlDialect dialect = sql.ends_with('?') ? SqlDialect::mysql : SqlDialect::pgsql;
        const SqlStatement statement = read_sql_statement(sql, false, dialect, {});
        ExecutionText execution(statement, 100);
        execution.add("1");
        const std::string text = redactor.redact(execution.finish());
        CAPTURE(text);
        CHECK(text.find("] params=[") != std::string::npos);
        CHECK(text.ends_with(']'));
    }
}

TEST_CASE("SQL: the operation comes from a bounded set") {
    const auto operation_of = [](std::string_view sql) {
        return read_sql_statement(sql, false, SqlDialect::pgsql, {}).operation;
    };
    CHECK(operation_of("/* app */ (select 1)") == "SELECT");
    CHECK(operation_of("frobnicate") == "OTHER");
    CHECK(operation_of("") == "OTHER");
}

TEST_CASE("prepared statements: the least recently used one is evicted") {
    PreparedStatements statements;
    for (int i = 0; i < 200; ++i) {
        statements.put(std::to_string(i), {{std::string(1000, 'a')}});
        CHECK(statements.find("0") != nullptr);
        CHECK(statements.memory_bytes() <= PREPARED_BYTES_MAX);
    }
    CHECK(statements.find("1") == nullptr);
    CHECK(statements.find("199") != nullptr);
}

TEST_CASE("row text: truncation keeps whole characters, and binary values are hexadecimal") {
    CHECK(limit_text("aé", 3) == "aé");
    CHECK(limit_value("aé", 2) == "a... [TRUNCATED]");
    CHECK(limit_value("\x01\xff", 100) == "\\x01ff");
}

TEST_CASE("cql: the operands of a secret collection are redacted") {
    for (const std::string sql :
         {"SELECT a FROM t WHERE tokens CONTAINS KEY 'kiwi'", "UPDATE t SET tokens += {'kiwi'}"})
        CHECK_MESSAGE(read_sql_statement(sql, false, SqlDialect::cql, {}).text.find("kiwi") == std::string::npos, sql);
}

TEST_CASE("pgsql: the operands of array and JSON operators on a secret are redacted") {
    for (const std::string condition :
         {"tokens @> array['kiwi']", "tokens && '{kiwi}'", "secrets ? 'kiwi'", "secrets#>>'{a}'='kiwi'",
          "'kiwi' in (a, t.password)", "array['kiwi'] <@ tokens"}) {
        const std::string text =
            read_sql_statement("SELECT a FROM t WHERE " + condition, false, SqlDialect::pgsql, {}).text;
        CHECK_MESSAGE(text.find("kiwi") == text.npos, text);
    }
}

TEST_CASE("sql: a quoting error exposes no password") {
    for (const SqlDialect dialect : {SqlDialect::pgsql, SqlDialect::mysql})
        for (const std::string sql :
             {"select 1 where a='O'Brien' and password='kiwi'", "insert into u(a,password) values('Jones' ','kiwi')",
              "alter user p password \"kiwi\"", "create user a identified by kiwi", "alter user p password 'a'kiwi'"}) {
            const SqlStatement read = read_sql_statement(sql, false, dialect, {});
            CHECK_MESSAGE((read.has_secrets && read.text.find("kiwi") == sql.npos), read.text);
        }
}

TEST_CASE("sql: a statement within other text is redacted too") {
    const Redactor redactor;
    CHECK(redactor.redact("psql -c insert into u(n,password) values('a','zzz');select 'b'") ==
          "psql -c insert into u(n,password) values('a','[token]');select 'b'");
    for (const std::string text : {
             R"x({"sql":"INSERT INTO `u` (n, api_key) VALUES ('O\\'B', 'zzz')"})x",
             R"(mysql -e ALTER USER root IDENTIFIED BY "zzz")",
             R"x({"q":"INSERT INTO u (n, password) VALUES (\"a\", \"zzz\")"})x",
             "INSERT INTO [u] ([n], [password]) VALUES (N'a', N'zzz')",
             "psql -c CREATE ROLE a PASSWORD $$zzz$$",
             R"({"q":"ALTER ROLE a PASSWORD\nE'zzz'"})",
             R"(sh -c psql -c 'ALTER ROLE a PASSWORD '"'"'zzz'"'"'')",
             R"(sh -c psql -c 'ALTER ROLE a PASSWORD '\''zzz'\''')",
             "DO $$ BEGIN EXECUTE 'ALTER ROLE a PASSWORD ' || quote_literal('zzz'); END $$",
             "/?q=INSERT%20INTO%20u%20(n%2Cpassword)%20VALUES%20('a'%2C'zzz')",
             "q=SET+PASSWORD+FOR+a+%3D+%27zzz%27&db=a",
             "query\nDO 'BEGIN INSERT INTO t (a, password) VALUES (''a'', ''zzz''); END'\nSELECT 1",
             "query=[SELECT run($1)] params=[INSERT INTO t (secret) VALUES ('zzz')]",
             "where it's slow: INSERT INTO t (a, password) VALUES (1, 'zzz')",
         })
        CHECK_MESSAGE(redactor.redact(text).find("zzz") == text.npos, text);
    for (const std::string text :
         {"update u set password=$1, name='a' where name='b'", "Failed to set secret 'x' in namespace 'y'",
          R"x(INSERT INTO "u" ("password") VALUES ($1) ON CONFLICT ("id") DO NOTHING)x",
          "Set your password where you can't be seen",
          "query=[INSERT INTO t (a, password, b) VALUES (1, $1, $2)] params=[[token], O'B]"})
        CHECK(redactor.redact(text) == text);
}

TEST_CASE("sql: the key of a table of tokens is a secret result") {
    const auto has_secrets = [](std::string_view sql) {
        return read_sql_statement(sql, false, SqlDialect::pgsql, {}).has_secrets;
    };
    CHECK(has_secrets(R"(SELECT t."key" FROM authtoken_token t)"));
    CHECK(has_secrets("SELECT * FROM authtoken_token"));
    CHECK(has_secrets("DELETE FROM api_tokens WHERE uid = 7 RETURNING *"));
    CHECK(has_secrets("SELECT * FROM sessions"));
    CHECK(has_secrets(R"(SELECT "a"."id" FROM "ir_session" AS "a")"));
    CHECK_FALSE(has_secrets("SELECT id FROM session_topics WHERE id = 1"));
    CHECK(has_secrets("TABLE public.api_tokens"));
    CHECK(has_secrets("SELECT 1, 'a' UNION TABLE api_tokens"));
    CHECK(has_secrets("VALUES (1, 'a') UNION ALL TABLE api_tokens"));
    CHECK_FALSE(has_secrets("SELECT * FROM a JOIN b ON a.token = b.token"));
    CHECK(has_secrets("SELECT key FROM users u, public.authtoken_token"));
    CHECK_FALSE(has_secrets("SELECT key FROM public.settings WHERE token IS NULL"));
    CHECK_FALSE(has_secrets("SELECT count(*) FROM authtoken_token"));
    CHECK_FALSE(has_secrets("SELECT key FROM settings WHERE key = 'a'"));
}

TEST_CASE("sql: a long list of columns leaves room for the rest of the query") {
    std::string sql = "SELECT extract(day FROM a)";
    for (int i = 0; i < 200; ++i)
        sql += ", f(b, c)";
    CHECK(read_sql_statement(sql + " FROM t WHERE pwd = 'zzz'", false, SqlDialect::pgsql, {})
              .text.ends_with("f(b, c), ... FROM t WHERE pwd = '[token]'"));
}

TEST_CASE("SQL: every part of a concatenation before the name of a secret is redacted") {
    const auto read = [](std::string_view sql) { return read_sql_statement(sql, false, SqlDialect::pgsql, {}); };
    CHECK(read("SELECT 'a' || u.b || 'c'::text || 'd' AS password, 'e' || 'f' AS g").text ==
          "SELECT '[token]' || u.b || '[token]'::text || '[token]' AS password, 'e' || 'f' AS g");
    CHECK(read("SELECT 'a' /* c */ || 'b' password").text == "SELECT '[token]' /* c */ || '[token]' password");
    CHECK(read("SELECT 1 FROM u WHERE $1 = a AND md5($2 || salt) = password").secret_parameters.bits == 2);
}

}  // namespace
}  // namespace belfry::capture
