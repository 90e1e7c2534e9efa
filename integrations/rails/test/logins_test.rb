# frozen_string_literal: true

# What the conformance test does not cover: test helpers, several scopes, Devise's own controllers, and settings.
require_relative 'helpers'

class LoginsTest < ActionDispatch::IntegrationTest
  include Accounts
  include Browsers
  include Devise::Test::IntegrationHelpers
  self.app = Shop

  test "Devise's helper logs in without a server" do
    sign_in User.first
    assert_equal [1, nil, nil], users
    assert_equal 1, devices(:user).size
  end

  test 'scopes with the same ID keep their devices apart, also in one session' do
    %i[user admin].each { |scope| log_in scope }
    post '/clerk'
    assert_equal 3, %i[user admin clerk].flat_map { |scope| devices(scope) }.size
    assert_equal 1, Holdfast::Logins.end_all_devices(Admin.first)
    2.times { assert_equal [1, nil, 1], users }
  end

  test 'an account has the devices of all scopes of its model' do
    %i[user seller admin].each { |scope| log_in scope }
    assert_equal 2, Holdfast::Logins.devices_of(User.first).size
    assert_equal 2, Holdfast::Logins.devices_of(1, scope: :seller).size
    assert_equal 2, Holdfast::Logins.end_all_devices(User.first)
    assert_equal([0, 0, 1], %i[user seller admin].map { |scope| Holdfast::Logins.devices_of(1, scope:).size })
  end

  test "Devise's logout ends the copies of all its scopes" do
    %i[user admin].each { |scope| log_in scope }
    copy = another_browser(cookies)
    assert_equal [1, 1, nil], users(copy)
    delete '/users/sign_out'
    assert_equal [nil, nil, nil], users(copy)
  end

  test 'removing a login from the session is a final logout' do
    %w[/reset /forget].each do |path|
      post '/clerk'
      copy = another_browser(cookies)
      post path
      assert_equal [nil, nil, nil], users(copy)
    end
  end

  test 'a reset of the session keeps a remembered device' do
    post '/remember_first'
    post '/reset'
    assert_equal [1, nil, nil], users
    assert_equal 1, devices(:user).size
  end

  test 'logging out and in again does not outlive a deletion' do
    log_in :user
    post '/again'
    assert_equal [nil, nil, nil], users
  end

  test "Devise's form for a new password keeps only this device" do
    log_in :user, another_browser
    log_in :user
    before = devices(:user)
    put '/users', params: { user: { current_password: 'secret', password: 'another' } }
    assert_equal [1, nil, nil], users
    assert_equal [2, 1], [before.size, (devices(:user) - before).size]
    assert_equal 1, devices(:user).size
  end

  test 'a new password outside a request ends all records' do
    log_in :user
    User.first.update!(password: 'another')
    assert_equal 0, Holdfast::Logins.end_all_devices(User.first)
  end

  test 'only browsers that come back are devices' do
    with_settings(limit: 1) do
      log_in :user
      users
      call = ->(agent, **params) { another_browser.tap { _1.post '/token', params:, headers: { 'User-Agent': agent } } }
      phone = call['Phone']
      renderer = call['Renderer', machine: 1].tap { |browser| users(browser) }
      scripts = Array.new(5) { call['Script'] }
      rows = Holdfast::Logins.devices_of(User.first)
      assert_equal([[false, false, 1], [true, false, 1], [false, true, 1], [true, false, 5]],
                   rows.map { |one| [one.pending?, one.machine?, one.count] })
      post '/end_device', params: { id: rows.last.id }
      assert_equal([nil, 1, nil, 1], [scripts[2], phone, self, renderer].map { |browser| users(browser).first })
    end
  end

  test 'a device lists its latest addresses' do
    log_in :user
    (1..5).each { |host| 2.times { get '/', env: { 'REMOTE_ADDR' => "192.0.2.#{host}" } } }
    assert_equal %w[192.0.2.5 192.0.2.4 192.0.2.3], Holdfast::Logins.devices_of(User.first).first.addresses
  end

  test 'a request that uses no session gets no cookie' do
    log_in :user
    post '/plain'
    assert_nil response.headers['Set-Cookie'].presence
  end

  test 'a forged request ends no login' do
    log_in :user
    PagesController.allow_forgery_protection = true
    post '/plain'
    assert_equal [1, nil, nil], users
  ensure
    PagesController.allow_forgery_protection = false
  end

  test 'an error that the application rescues logs nobody out' do
    log_in :user, remember_me: '1'
    store = Holdfast::Logins.settings.instance_variable_get(:@store)
    store.stub(:check, ->(_) { raise Holdfast::Logins::ServerError }) { assert_equal [nil], users }
    assert_nil response.headers['Set-Cookie'].presence
    assert_equal [1, nil, nil], users
  end
end

class PasswordTest < ActionDispatch::IntegrationTest
  include Accounts
  self.app = Shop
  setup { post '/remember_first' }

  def records = Holdfast::Logins.end_all_devices(User.first)

  def change_and_roll_back
    User.transaction(requires_new: true) do
      User.first.update!(password: 'another')
      raise ActiveRecord::Rollback
    end
  end

  test 'a change that is rolled back ends no login' do
    change_and_roll_back
    User.transaction { change_and_roll_back }
    assert_equal 1, records
  end

  test 'a change among other saves of the account ends its logins' do
    User.transaction do
      User.first.update!(email: 'before@example.com')
      User.first.tap { |user| user.update!(password: 'another') }.update!(email: 'after@example.com')
    end
    assert_equal 0, records
  end

  test 'a change within a before_commit callback ends the logins' do
    user = User.first
    user.define_singleton_method(:before_committed!) { User.first.update!(password: 'another') }
    user.update!(email: 'other@example.com')
    assert_equal 0, records
  end

  test 'a change is rolled back if the logins cannot be ended' do
    store = Holdfast::Logins.settings.instance_variable_get(:@store)
    store.stub(:delete_user, ->(*) { raise Holdfast::Logins::ServerError }) do
      assert_raises(Holdfast::Logins::ServerError) { User.first.update!(password: 'another') }
    end
    assert User.first.valid_password?('secret')
  end

  test 'an account is destroyed even if its logins cannot be ended' do
    store = Holdfast::Logins.settings.instance_variable_get(:@store)
    log = StringIO.new
    Rails.stub(:logger, Logger.new(log)) do
      store.stub(:delete_user, ->(*) { raise Holdfast::Logins::ServerError, 'the cause' }) { User.first.destroy! }
    end
    assert_empty User.all
    assert_match(/user "1".*the cause/, log.string)
  end
end

class TimeoutTest < ActionDispatch::IntegrationTest
  include Accounts
  include Browsers
  self.app = Shop

  def ttl_minutes(scope) = created { log_in scope, another_browser }.first.ttl_ms / 61_200

  test "a record lasts as long as Devise's timeout, unless the model computes that" do
    assert_equal [30, 30 * 24 * 60], [ttl_minutes(:admin), ttl_minutes(:user)]
    Admin.define_method(:timeout_in) { 2.hours }
    assert_equal 30 * 24 * 60, ttl_minutes(:admin)
  ensure
    Admin.remove_method(:timeout_in) if Admin.method_defined?(:timeout_in, false)
  end

  test 'a remembered login from before the gem stays remembered when it gets a secret' do
    User.stub(:remember_for, 60.days) do
      post '/remember_only'
      users
      post '/others', params: { confirm: 1 }
      assert_operator session['holdfast.user.login'].last.third, :>=, 60.days.in_milliseconds
    end
  end

  test 'a login whose record has timed out gets the message for a timeout' do
    { 29 => /sign in or sign up/, 31 => /session expired/ }.each do |minutes, message|
      reset!
      log_in :admin
      travel minutes.minutes
      Holdfast::Logins.end_all_devices(Admin.first)
      get '/admins_only'
      assert_match message, flash[:alert]
    end
  end
end

class SessionKeysTest < ActionDispatch::IntegrationTest
  include Accounts
  self.app = Shop

  # The log of a process that serves only these requests.
  def log_of(*paths)
    log = StringIO.new
    Holdfast::Logins.stub(:settings, Holdfast::Logins::Settings.new(Shop.config.holdfast_logins)) do
      Rails.stub(:logger, Logger.new(log, level: :warn)) { paths.each { |path| post path } }
    end
    log.string
  end

  test 'a login under another key is reported once' do
    assert_match(/\A.*session\[:clerk_id\].*\["employee_id"\].*session_keys.*\n\z/, log_of('/employee', '/employee'))
  end

  test "Devise's keys are not reported, nor any key after the first login" do
    assert_empty log_of('/plain', '/remember_first', '/clerk', '/reset', '/employee')
  end
end

class ControllerTest < ActionController::TestCase
  include Accounts
  include Devise::Test::ControllerHelpers
  tests PagesController
  setup { @routes = Shop.routes }

  test "Devise's helper and a prepared session log in without a server" do
    sign_in User.first
    get :show, session: { clerk_id: 1 }
    assert_equal [1, nil, 1], JSON.parse(response.body)
  end

  test 'a test can replace Warden with a mock' do
    warden = Minitest::Mock.new.expect(:user, User.first, [:user])
    @controller.request = @request
    assert @controller.stub(:warden, -> { warden }) { @controller.sign_in(User.first) }
  end
end

class SettingsTest < ActiveSupport::TestCase
  test 'a wrong setting is named, without the token' do
    wrong = { url: [nil, '', 'redis://:TOKEN@ho st', 'http://:TOKEN@host'], prefix: [nil, ''], limit: [0, '2'],
              lifetime: [0, '1h'], session_keys: [:user_id], client: ['redis'], lifetme: [1], user: [:id],
              addresses: ['no'] }
    wrong.each do |name, values|
      values.each do |value|
        config = ActiveSupport::OrderedOptions.new.update(url: 'redis://127.0.0.1', prefix: 'shop:', name => value)
        error = assert_raises(Holdfast::Logins::ConfigurationError) { Holdfast::Logins::Settings.new(config) }
        assert_match(/#{name}/i, error.message)
        assert_no_match(/:TOKEN@h/, error.full_message)
      end
    end
  end
end

class StartupTest < ActiveSupport::TestCase
  test 'a session class that loads in another way is refused' do
    session = ActionDispatch::Integration::Session.new(Shop).tap { |browser| browser.get '/' }.request.session.class
    Holdfast::Logins::CheckedSession.probe(session)
    changed = Class.new(session) do
      def self.create(store, request, _options) = new(store, request)
      def [](_key) = 'value'
    end
    assert_match(/load!/, assert_raises(TypeError) { Holdfast::Logins::CheckedSession.probe(changed) }.message)
    Holdfast::Logins::CheckedSession.stub(:probe, ->(_) { raise TypeError, 'the reason' }) do
      error = assert_raises(Holdfast::Logins::ConfigurationError) { Holdfast::Logins::CheckedSession.install }
      assert_match(/sessions of Rails .*the reason/, error.message)
    end
  end

  test 'a missing method of Warden or Active Record is named' do
    logins = Holdfast::Logins
    error = assert_raises(logins::ConfigurationError) do
      logins::DeviseHooks.extend_methods(Class.new, logins::DeviseHooks::SetUser)
    end
    assert_match(/set_user/, error.message)
    error = assert_raises(logins::ConfigurationError) { logins::AccountChanges::BeforeCommit.verify(Object, Object) }
    assert_match(/before_committed!.*add_transaction_record/, error.message)
  end
end

class ServerErrorsTest < ActiveSupport::TestCase
  def message_for(error)
    client = Object.new.tap { |one| one.define_singleton_method(:call) { |*| raise error } }
    assert_raises(Holdfast::Logins::Error) { Holdfast::Logins::Server.new(-> { client }).set?('key') }.message
  end

  test 'only an error of the network says that Holdfast cannot be reached' do
    [Redis::CannotConnectError, Redis::TimeoutError].each { assert_match(/cannot be reached/, message_for(_1)) }
    [Redis::CommandError, Redis::ProtocolError.new('x'), NameError].each { assert_match(/failed a/, message_for(_1)) }
  end

  test 'a proxy that lacks an option needs an upgrade' do
    assert_match(/upgrade/, message_for(Redis::CommandError.new('ERR syntax error')))
  end

  test "NOLOGIN is the end of the request's login" do
    assert_equal 'This login has ended.', message_for(Redis::CommandError.new('NOLOGIN the login has ended'))
  end

  def words_of_login(*scope_parts, tenant: nil)
    sent = []
    client = Object.new.tap { |one| one.define_singleton_method(:call) { |*words| sent.concat(words) } }
    server = Holdfast::Logins::Server.new(-> { client })
    alike = scope_parts.map { |part| Holdfast::Logins::Records.new(server, 'a:', part, lifetime: 100.years) { alike } }
    user = Holdfast::Logins::UserId.new('1', tenant)
    alike.first.start(user, 100.years, Holdfast::Logins::Client.new, limit: 1, machine: false)
    sent
  end

  test 'a record names the scopes with its kind of user, if there are several' do
    assert_equal '{"agent":"","address":""}', words_of_login('admin-')[3]
    assert_equal %w[a:@acme:api- a:@acme:], JSON.parse(words_of_login('api-', '', tenant: 'acme')[3])['guards']
  end

  test 'the times of a session of 100 years are integers' do
    sent = words_of_login('')
    %w[PX LIFETIME].each { |name| assert_match(/\A\d{13}\z/, sent[sent.index(name) + 1].to_s) }
  end
end

class SessionCacheTest < ActiveSupport::TestCase
  test "the cache raises the errors that Rails' own ignores" do
    cache = Holdfast::SessionCache.new(url: "unix://#{Rails.root}/missing.sock")
    [-> { cache.read('key') }, -> { cache.write('key', 1) }].each do |call|
      assert_match(/CannotConnectError/, assert_raises(StandardError, &call).class.name)
    end
  end
end
