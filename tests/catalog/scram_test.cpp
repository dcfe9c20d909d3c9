#include "catalog/scram.h"

#include "base/base64.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::catalog;

namespace {

// RFC 7677, 3: user "user", password "pencil".
const ScramKey PENCIL{.iterations = 4096,
                      .salt = decode_base64("W22ZaJ0SNY7soEsUEjb6gQ==").value(),
                      .stored_key = decode_base64("WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=").value(),
                      .server_key = decode_base64("wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=").value()};

ScramServer server_with(const std::optional<ScramKey>& key, ScramHash hash = ScramHash::sha256) {
    return {hash, [key](const std::string&) { return key; }};
}

}  // namespace

TEST_CASE("SCRAM: the exchange of RFC 7677") {
    ScramServer server(
        ScramHash::sha256,
        [](const std::string& user) { return user == "user" ? std::optional(PENCIL) : std::nullopt; },
        "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0");
    CHECK(server.answer("n,,n=user,r=rOprNGfwEbeRWgbNEkqO").value() ==
          "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
    CHECK(server
              .answer("c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,"
                      "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=")
              .value() == "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
    CHECK(server.done());
}

TEST_CASE("SCRAM: a client that does not know the password is refused, as one who is not there") {
    for (const auto& key : {std::optional(PENCIL), std::optional<ScramKey>()}) {
        ScramServer server = server_with(key);
        const std::string first = server.answer("n,,n=user,r=rOprNGfwEbeRWgbNEkqO").value();
        CHECK(first.starts_with("r=rOprNGfwEbeRWgbNEkqO"));
        const std::string nonce = first.substr(2, first.find(',') - 2);
        const auto done = server.answer("c=biws,r=" + nonce + ",p=" + encode_base64(std::string(32, 'x')));
        CHECK(done.error().message == "invalid user name or password");
        CHECK_FALSE(server.done());
        CHECK_FALSE(server.answer("n,,n=user,r=again").ok());
    }
}

TEST_CASE("SCRAM: what is no message of it is refused, and so is another's nonce") {
    for (const char* text :
         {"", "n", "n,,", "p=tls-unique,,n=u,r=a", "n,,r=a", "n,,n=,r=a", "n,,n=a=2X,r=a", "n,,n=a,r="})
        CHECK_FALSE(server_with(PENCIL).answer(text).ok());
    ScramServer server = server_with(PENCIL);
    CHECK(server.answer("n,,n=a=2Cb=3D,r=x").ok());
    CHECK(server.user() == "a,b=");
    CHECK_FALSE(server.answer("c=biws,r=x,p=AAAA").ok());
}

TEST_CASE("SCRAM: keys of a password are salted anew each time") {
    const ScramKeys a = make_scram_keys("pencil");
    const ScramKeys b = make_scram_keys("pencil");
    CHECK(a.sha256.stored_key.size() == 32);
    CHECK(a.sha512.stored_key.size() == 64);
    CHECK(a.sha256.salt != b.sha256.salt);
    CHECK(a.sha256.stored_key != b.sha256.stored_key);
}
