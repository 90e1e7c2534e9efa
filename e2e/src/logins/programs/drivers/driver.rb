# frozen_string_literal: true

# The transcripts' driver of the Ruby core, with a hand-made login. transcripts/driver.ts describes its calls.
%w[logger stringio active_support/all holdfast/logins action_dispatch/middleware/cookies].each { require _1 }

# The core reads its settings from an application, which never starts.
class Shop < Rails::Application
  config.session_store :cookie_store
end
Time.zone = 'UTC'

class Driver
  LOGINS = Holdfast::Logins
  REFUSALS = [LOGINS::NotLoggedInError, LOGINS::ReauthenticationRequiredError].freeze
  # The core's cookie for "remember me" has no part in the transcripts.
  class NoCookies < Hash
    def delete(*) = nil
  end

  # Like the session of Rails, it takes symbols for keys.
  def initialize = @session = ActiveSupport::HashWithIndifferentAccess.new
  def session = { user: @session[:user_id], state: @session['holdfast.user.login'] }

  def configure(settings)
    @tenant, limit = settings.values_at('tenant', 'limit')
    config = ActiveSupport::OrderedOptions.new.merge!(settings.except('tenant').symbolize_keys)
    config.merge!(user: ->(id) { "#{@tenant}:#{id}" }, limit: ->(_) { limit }) if @tenant
    config.session_keys = { user: :user_id }
    LOGINS.instance_variable_set(:@settings, LOGINS::Settings.new(config))
    nil
  end

  def request(session, agent, address, ttl)
    @session = { user_id: session['user'], 'holdfast.user.login' => session['state'] }.compact.with_indifferent_access
    @env = { 'rack.session' => @session, 'rack.session.options' => { expire_after: ttl },
             'action_dispatch.cookies' => NoCookies.new, 'action_dispatch.remote_ip' => address,
             'HTTP_USER_AGENT' => agent.encode('ISO-8859-1').b }
    guard && nil
  end

  def log_in(user, authenticated)
    @session[:user_id] = user
    guard.start(authenticated:)
  end

  def log_out_and_in
    user = @session[:user_id]
    log_out
    log_in(user, false)
  end

  def lengthen(ttl)
    @env['rack.session.options'][:expire_after] = ttl
    guard.start
  end

  def transition(users, days)
    count = LOGINS::Transition.new(LOGINS.settings.scope, Struct.new(:all).new(users), days.days).run(@tenant)
    count.positive? ? count : raise('the task fails without an account')
  end

  def mark_as_machine = guard.mark_as_machine
  def log_out = guard.log_out
  def confirm = guard.confirm
  def devices = listed(guard.devices)
  def devices_of(user) = listed(LOGINS.devices_of(user))
  def end_device(id) = guard.end_device(id)
  def end_others = guard.end_other_devices
  def end_all(user) = LOGINS.end_all_devices(user)
  def aged(state, duration) = state.map { |*claim, authenticated_at| [*claim, authenticated_at - duration] }

  private

  def guard = LOGINS::Guard.of(@env, :user)

  def listed(devices)
    devices.map do |one|
      kind = %w[impersonation transition].find { one.send(:"#{_1}?") } || 'device'
      { **one.to_h.slice(:id, :agent, :address, :addresses, :count),
        kind:, label: one.name, isCurrent: one.current?, isPending: one.pending?, isMachine: one.machine?,
        createdMs: one.created_at.to_f * 1000, lastUsedMs: one.last_used_at.to_f * 1000 }
    end
  end
end

driver = Driver.new
$stdout.sync = true
$stdin.each_line do |line|
  name, *words = JSON.parse(line)
  Rails.logger = Logger.new(log = StringIO.new)
  begin
    reply = { result: driver.public_send(name.underscore, *words) }
  rescue StandardError => e
    reply = { error: { isRefusal: Driver::REFUSALS.include?(e.class), message: e.full_message(highlight: false) } }
  end
  puts JSON.generate({ **reply, session: driver.session, log: log.string })
end
