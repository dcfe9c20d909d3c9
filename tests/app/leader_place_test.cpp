#include "app/component_list.h"
#include "http/message.h"

#include <doctest/doctest.h>

#include <future>

using namespace belfry;
using namespace belfry::app;

namespace {

using Notes = std::vector<std::string>;

/// Runs on all nodes.
class Store final : public Component {
  public:
    explicit Store(Notes& notes) : notes_(notes) {}
    void start() override { notes_.push_back("start store"); }
    void lead() override { notes_.push_back("store leads"); }
    void follow() override { notes_.push_back("store follows"); }
    void stop() override { notes_.push_back("stop store"); }

  private:
    Notes& notes_;
};

/// Runs at the leader: counts how many of it there are, and cannot be started twice.
class Engine final : public Component {
  public:
    Engine(Notes& notes, int& there, const bool& opens) : notes_(notes), there_(there), opens_(opens) { ++there_; }
    ~Engine() override { --there_; }
    [[nodiscard]] int evaluations() const { return evaluations_; }

    Status open() override { return opens_ ? Status() : Status(make_error(Code::invalid, "the rules are wrong")); }
    void add_routes(http::Router& router) override {
        router.add("GET", "/evaluations", http::Access::read, [this](const http::Request&) {
            http::Response out;
            out.body = std::to_string(++evaluations_);
            return out;
        });
    }
    void start() override {
        CHECK_FALSE(std::exchange(started_, true));
        notes_.push_back("start engine");
    }
    void ready() override { notes_.push_back("engine is ready"); }
    void stop() override { notes_.push_back("stop engine"); }

  private:
    Notes& notes_;
    int& there_;
    const bool& opens_;
    int evaluations_ = 0;
    bool started_ = false;
};

/// Runs at the leader, too, and uses the engine directly.
class Page final : public Component {
  public:
    Page(Notes& notes, Engine& engine) : notes_(notes), engine_(engine) {}
    void start() override { notes_.push_back("page sees " + std::to_string(engine_.evaluations())); }

  private:
    Notes& notes_;
    Engine& engine_;
};

struct Node {
    Notes notes;
    int engines = 0;
    bool opens = true;
    std::atomic<bool> stopping{false};
    ComponentList all;
    http::Router router;

    Node() {
        REQUIRE(all.open<Store>(notes).ok());
        Engine& engine = *all.open_at_leader<Engine>(notes, engines, opens).value();
        REQUIRE(all.open_at_leader<Page>(notes, engine).ok());
        all.add_routes(router);
    }
    Notes take_notes() { return std::exchange(notes, {}); }
    http::Response ask() { return router.find("GET", "/evaluations").route->handler({}); }
};

}  // namespace

TEST_CASE("a single node runs everything from its start to its end") {
    Node node;
    node.all.start(true, node.stopping);
    CHECK(node.take_notes() == Notes{"start store", "store leads", "start engine", "page sees 0"});
    CHECK(node.ask().body == "1");
    node.all.stop();
    CHECK(node.take_notes() == Notes{"stop engine", "stop store"});
}

TEST_CASE("what only the leader runs is new in each leadership, and gone between them") {
    Node node;
    node.all.follow();
    node.take_notes();
    node.all.start(false, node.stopping);
    CHECK(node.take_notes() == Notes{"start store"});
    for (int leadership = 0; leadership < 3; ++leadership) {
        CHECK(node.engines == 0);
        CHECK(node.ask().has_header(LeaderPlace::NOT_HERE));
        REQUIRE(node.all.lead().ok());
        CHECK(node.engines == 1);
        CHECK(node.take_notes() == Notes{"store leads", "start engine", "page sees 0", "engine is ready"});
        CHECK(node.ask().body == "1");
        CHECK(node.ask().body == "2");
        node.all.follow();
        CHECK(node.take_notes() == Notes{"stop engine", "store follows"});
    }
    CHECK(node.engines == 0);
}

TEST_CASE("a node that cannot make what the leader runs does not lead, and can try again") {
    Node node;
    node.all.follow();
    node.opens = false;
    node.take_notes();
    CHECK(node.all.lead().error().message == "the rules are wrong");
    CHECK(node.engines == 0);
    CHECK(node.ask().status == 503);
    node.opens = true;
    REQUIRE(node.all.lead().ok());
    CHECK(node.ask().status == 200);
}

TEST_CASE("a component of the leader stays until nobody uses it") {
    Node node;
    std::promise<void> inside;
    std::promise<void> go_on;
    int seen = 0;
    std::thread user([&] {
        node.all.for_each([&](Component& component) {
            if (dynamic_cast<Page*>(&component) == nullptr) return;
            inside.set_value();
            go_on.get_future().wait();
            seen = node.engines;
        });
    });
    inside.get_future().wait();
    std::thread end([&] { node.all.follow(); });
    for (bool admitted = true; admitted;) {
        admitted = false;
        node.all.for_each([&](Component& component) { admitted |= dynamic_cast<Page*>(&component) != nullptr; });
    }
    CHECK(node.engines == 1);
    go_on.set_value();
    user.join();
    end.join();
    CHECK(seen == 1);
    CHECK(node.engines == 0);
}

TEST_CASE("the fencing token of a leadership stays until the next one begins") {
    cluster::Leadership leadership;
    CHECK(leadership.alone());
    CHECK(leadership.leads());
    CHECK(leadership.may_act());
    CHECK(leadership.fence() == 0);
    bool lease = true;
    leadership.share([&] { return lease; });
    CHECK_FALSE(leadership.leads());
    leadership.set_elected(7);
    CHECK_FALSE(leadership.took_over());
    const std::atomic<bool> stopping{false};
    CHECK(leadership.wait_for_other(0, stopping) == 7);
    CHECK_FALSE(leadership.may_act());
    leadership.begin(7);
    CHECK(leadership.may_act());
    CHECK(leadership.fence() == 7);
    lease = false;
    CHECK_FALSE(leadership.may_act());
    lease = true;
    leadership.set_elected(0);
    CHECK(leadership.leads());  // the engines are still there
    CHECK_FALSE(leadership.leads_now());
    CHECK_FALSE(leadership.may_act());
    leadership.end();
    leadership.set_elected(9, true);
    CHECK(leadership.took_over());
    CHECK(leadership.fence() == 7);
    leadership.begin(9);
    CHECK(leadership.fence() == 9);
}
